#!/usr/bin/env bash
# Checks to run before a commit. The first run is slow; later ones reuse the results of cppcheck and
# clang-tidy from ~/.cache/livetea. To run them before each commit:
# git config core.hooksPath scripts/hooks
#
#   scripts/check.sh            all checks, the build, clang-tidy on changed lines, the quick tests
#   scripts/check.sh --form     checks that need no build: format, includes, words, names, links,
#                               scripts, JavaScript and styles, spelling, the systemd unit, cppcheck
#   scripts/check.sh --ci       the same, the build, and clang-tidy on changed lines; cppcheck and
#                               the check of headers only with LIVETEA_RELEASE=1
#   scripts/check.sh --tidy     only clang-tidy, on all of src and cluster; takes some minutes
#   scripts/check.sh --valgrind the unit tests of a release build under memcheck; takes some minutes
set -euo pipefail
cd "$(dirname "$0")/.."

part=all
case ${1-} in
'') ;;
--form | --ci | --tidy | --valgrind) part=${1#--} ;;
*)
    echo "check: unknown argument '$1'" >&2
    exit 2
    ;;
esac

failed=()
step() { # name, command...: runs a check. A failing command does not end this script
    local name=$1
    shift
    printf '%-12s' "$name"
    if out=$("$@" 2>&1); then
        echo ok
    else
        echo FAILED
        printf '%s\n' "$out" | tail -n 60 | sed 's/^/    /'
        failed+=("$name")
    fi
}

# Other versions of these tools expect another format. The tree uses those of Debian 12.
step_by() { # tool, its version, name, command...
    if ! command -v "$1" >/dev/null || "$1" --version | grep -qwF "$2"; then
        step "${@:3}"
    else
        printf '%-12sskipped: this %s is not %s\n' "$3" "$1" "$2"
    fi
}

check_format() { scripts/sources '*.c' '*.h' | xargs -r clang-format --dry-run -Werror; }

check_templates() {
    local long
    long=$(scripts/sources '*.heex' | LC_ALL=C.UTF-8 xargs grep -HnE '^.{121}' | cut -d: -f1,2)
    [ -z "$long" ] || {
        printf 'These lines have more than 120 columns:\n%s\n' "$long"
        return 1
    }
}

check_shell() {
    scripts/sources 'scripts/*' '.ci/*' 'tests/*.sh' 'deploy/*.sh' | while read -r file; do
        if head -n 1 "$file" | grep -q '^#!.*sh$'; then echo "$file"; fi
    done | xargs -r shellcheck
}

check_python() { scripts/sources '*.py' | xargs -r pyflakes3; }

check_spelling() {
    scripts/sources '*.c' '*.h' '*.md' '*.[cm]js' '*.heex' '*.html' '*.txt' 'scripts/*' |
        xargs -r codespell --ignore-words-list=ons,te,fo,crate,clen,statics,nin,ines,upto,befor,cros,som,tyes
}

# Suppressed: members that only templates use, scopes that could be narrower, variables named like a
# function, and loops that only wait. uthash's headers are included for their loop macros.
check_cpp() {
    local cache=${XDG_CACHE_HOME:-$HOME/.cache}/livetea/cppcheck
    mkdir -p "$cache"
    cppcheck -q -j "$(nproc)" --language=c --std=c11 --inline-suppr --error-exitcode=1 \
        --cppcheck-build-dir="$cache" \
        --enable=warning,style,performance,portability --suppress=missingIncludeSystem \
        --suppress=unusedStructMember --suppress=variableScope --suppress=shadowFunction \
        --suppress=redundantContinue --include=/usr/include/uthash.h --include=/usr/include/utlist.h \
        '-Duthash_fatal(words)=' -D_GNU_SOURCE -DLIVETEA_CLIENT_VERSION=x -Isrc -I. src cluster
}

# Systemd rates the unit from 0 (safe) to 100. The test e2e.attacks checks the details (S-53).
check_service() {
    systemd-analyze security --offline=true --threshold=20 --no-pager deploy/livetea.service
}

# One file at a time: with several, clang-tidy 14 reports uninitialised va_lists by mistake.
check_tidy() {
    cmake --preset clang >/dev/null || return
    cmake --build --preset clang -j "$(nproc)" >/dev/null || return
    scripts/sources 'src/*.c' 'cluster/*.c' |
        xargs -P "$(nproc)" -n 1 clang-tidy -p build/clang --quiet
}

# Each header must compile on its own.
check_headers() {
    local flags
    flags=$(pkg-config --cflags libuv raft lmdb jansson libutf8proc libcrypto)
    # shellcheck disable=SC2016
    scripts/sources 'src/*.h' 'cluster/*.h' | xargs -r -P "$(nproc)" -I {} sh -c \
        'echo "#include \"$1\"" | cc -std=c17 -D_GNU_SOURCE -Wall -Werror -fsyntax-only -Isrc -I. '"$flags"' -x c - ||
            exit 255' _ {}
}

# Finds uninitialised values, which the address sanitizer does not see. The store gets less address
# space than usual, because valgrind has little. Left out: unit.memory, which replaces the
# allocator; unit.faults*, which start hundreds of processes; unit.listener, which runs out of
# descriptors; and unit.conn_deadlines, whose deadlines are too short.
check_valgrind() {
    local in=build/valgrind
    cmake --preset release -B "$in" -DLIVETEA_TESTS=ON -DCMAKE_C_FLAGS=-DSTORE_MAP_DEFAULT=1073741824 >/dev/null || return
    ctest --test-dir "$in" -N -L '^unit$' | sed -n 's/.*: unit\.\([a-z_]*\)$/\1/p' |
        grep -vx -e memory -e hardening -e cycles -e catalogs -e faults -e faults_commands -e listener -e conn_deadlines >"$in/list" || return
    sed 's/^/test_/' "$in/list" | xargs cmake --build "$in" -j "$(nproc)" --target || return
    # shellcheck disable=SC2016
    xargs -P "$(nproc)" -I {} sh -c '
        valgrind -q --leak-check=full --show-leak-kinds=definite,indirect --errors-for-leak-kinds=definite,indirect \
            --error-exitcode=99 "$2/tests/unit/test_$1" >"$2/said.$1" 2>&1 || {
            echo "unit.$1: $?"
            grep -E "^==|FAILED|Could not" "$2/said.$1" | head -n 40
            exit 1
        }' _ {} "$in" <"$in/list"
}

build() {
    [ -f build/dev/build.ninja ] || cmake --preset dev
    scripts/build dev
}

case $part in
tidy) step tidy check_tidy ;;
valgrind) step valgrind check_valgrind ;;
*)
    step_by clang-format 14.0 format check_format
    step templates check_templates
    step pot scripts/translations pot --check
    step layers scripts/check-layers.sh
    step words scripts/check-words.sh
    step names scripts/check-names.mjs
    step links scripts/check-links.mjs
    step mutations scripts/check-mutations.sh
    step attacks node tests/attack_list.mjs
    step scripts check_shell
    step python check_python
    step prettier scripts/format --check
    step lint node_modules/.bin/eslint .
    step types node_modules/.bin/tsc
    step examples node_modules/.bin/tsc --project deploy/examples
    step_by codespell 2.2 spelling check_spelling
    if command -v systemd-analyze >/dev/null; then
        step service check_service
    else
        printf '%-12sskipped: no systemd-analyze\n' service
    fi
    if [ "$part" != ci ] || [ "${LIVETEA_RELEASE-}" = 1 ]; then
        step_by cppcheck 2.10 cppcheck check_cpp
        [ "$part" = form ] || step headers check_headers
    fi
    ;;
esac
if [ "$part" = all ] || [ "$part" = ci ]; then
    step build build
    step_by clang-tidy 14.0 tidy scripts/check-tidy.mjs
fi
if [ "$part" = all ]; then
    [ ${#failed[@]} -gt 0 ] || step quick ctest --preset quick --no-tests=error -j "$(nproc)"
fi

[ ${#failed[@]} -eq 0 ] || {
    echo "check: ${failed[*]} failed" >&2
    exit 1
}
