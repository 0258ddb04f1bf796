# SPDX-License-Identifier: Apache-2.0
"""Generates the parts of the client packages that follow from the API."""
