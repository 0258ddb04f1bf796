# SPDX-License-Identifier: Apache-2.0
# Run by CPack on the staged files: Debian wants man pages and changelogs compressed, without a timestamp.
file(GLOB files ${CPACK_TEMPORARY_DIRECTORY}/*/usr/share/man/man?/*.? ${CPACK_TEMPORARY_DIRECTORY}/*/usr/share/doc/*/changelog)
execute_process(COMMAND gzip -9n ${files} INPUT_FILE /dev/null COMMAND_ERROR_IS_FATAL ANY)
