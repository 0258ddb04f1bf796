# SPDX-License-Identifier: Apache-2.0
# Turns a program's --help into a man page. An indented line that starts with -- begins an option, and
# deeper lines continue it.
#     PROGRAM --help | awk -v name=PROGRAM -v section=N -v version=V -v summary=TEXT -f help_to_man.awk
function escaped(text) {
    gsub(/\\/, "\\e", text)
    gsub(/-/, "\\-", text)
    sub(/^ +/, "", text)
    return "\\&" text
}
BEGIN {
    printf ".TH %s %s \"\" \"souk %s\"\n.nh\n.ad l\n", toupper(name), section, version
    printf ".SH NAME\n%s \\- %s\n.SH SYNOPSIS\n", name, summary
}
/^$/ || index($0, name ": ") == 1 { next }
match($0, /^  (  )?--[a-z0-9-]+( [A-Z][A-Z,]*)? /) {
    if (!options++) print ".SH OPTIONS"
    print ".TP\n.B " escaped(substr($0, 1, RLENGTH - 1))
    print escaped(substr($0, RLENGTH + 1))
    next
}
/^[A-Z][a-z]+:$/ { print ".SH " toupper(substr($0, 1, length - 1)); next }
/^ / { print (/; default / ? ".br\n" : "") escaped($0); next }
{ sub(/^usage: /, ""); print ".PP\n" escaped($0) }
END {
    print ".SH SEE ALSO\n.BR souk (1),\nand the manual in /usr/share/doc/souk\\-cli/docs."
    exit options == 0
}
