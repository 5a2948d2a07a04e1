#!/usr/bin/env bash
# Checks the hardening of a release binary:
#
#   scripts/check-hardening.sh build/release/src/app/livetea
#
# position-independent code, read-only relocations that are bound at the start, no executable stack,
# canaries, fortified functions of libc, marks for valid jump targets, and large stack frames that
# are touched page by page.
set -euo pipefail

program=${1:?the binary is missing}
[ -f "$program" ] || {
    echo "$program: no such file" >&2
    exit 1
}

wrong=0
must() { # what, pattern, text
    grep -qE "$2" <<<"$3" && return
    echo "$program: $1" >&2
    wrong=1
}

header=$(readelf -hW "$program")
segments=$(readelf -lW "$program")
dynamic=$(readelf -dW "$program")
symbols=$(readelf --dyn-syms -W "$program")

must "is not position independent (PIE)" 'Type: +DYN' "$header"
must "has no interpreter: this is a library" INTERP "$segments"
must "has writable relocations (RELRO)" GNU_RELRO "$segments"
must "binds relocations late (BIND_NOW)" 'BIND_NOW|FLAGS_1.*NOW' "$dynamic"
must "has an executable stack" 'GNU_STACK.* RW ' "$segments"
must "has no stack canaries" __stack_chk_fail "$symbols"
must "has no fortified functions" '__(mem|str|sn|vsn|f|vf)[a-z]+_chk' "$symbols"
case $(uname -m) in
x86_64)
    code=$(objdump -d --no-show-raw-insn "$program")
    # glibc's own start files contain a few marks too.
    [ "$(grep -c endbr64 <<<"$code")" -gt 100 ] || {
        echo "$program: functions have no marks for jump targets (-fcf-protection)" >&2
        wrong=1
    }
    # shellcheck disable=SC2016
    must "does not touch large frames page by page (-fstack-clash-protection)" 'or[lq] +\$0x0,(0x[0-9a-f]+)?\(%rsp' "$code"
    ;;
aarch64)
    must "does not sign return addresses (-mbranch-protection)" paciasp "$(objdump -d "$program")"
    ;;
esac
# gcc records its options in the debug information, if the file has any.
options=$(strings "$program" | grep -E '^GNU C17 (1[2-9]|[2-9][0-9])\.' || true)
[ -z "$options" ] || must "does not zero local variables" 'trivial-auto-var-init=zero' "$options"
if grep -qE 'R(UN)?PATH' <<<"$dynamic"; then
    echo "$program: looks for libraries in the build directory" >&2
    wrong=1
fi
if grep -qE '__asan_|__tsan_|__ubsan_|__gcov_' <<<"$symbols"; then
    echo "$program: contains a sanitizer or coverage" >&2
    wrong=1
fi
exit "$wrong"
