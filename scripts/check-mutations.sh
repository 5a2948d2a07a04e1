#!/usr/bin/env bash
# Checks that each mutation (tests/mutations/run.sh) still changes the file that it names,
# and that the test which must notice it still exists. Otherwise it would prove nothing.
set -euo pipefail
cd "$(dirname "$0")/.."
wrong=0
while IFS=@ read -r name test title places; do
    file=tests/${test%%.*}/test_${test#*.}.c
    if [ -n "$title" ] && [[ $test = @(unit|sim).* ]] && ! grep -qw -- "$title" "$file"; then
        echo "$file: no test has the name $title, which must notice: $name"
        wrong=1
    fi
    while [ -n "$places" ]; do
        IFS=@ read -r file expression places <<<"$places"
        if [ -f "$file" ] && ! perl -0pe "$expression" "$file" | cmp -s - "$file"; then continue; fi
        echo "$file: the mutation changes nothing: $name"
        wrong=1
    done
done < <(grep -hvE '^(#|$)' tests/mutations/*.txt)
exit $wrong
