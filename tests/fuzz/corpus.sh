#!/usr/bin/env bash
# Converts between a directory of inputs, which libFuzzer needs, and corpus/TARGET.hex, which has
# one input in hexadecimal on each line.
#
#   tests/fuzz/corpus.sh unpack TARGET DIR    fills DIR with the named inputs and those of the file
#   tests/fuzz/corpus.sh pack TARGET DIR      replaces the file by the inputs in DIR that are named
#                                             by their SHA-1, as libFuzzer names them
set -euo pipefail
corpus=$(dirname "$0")/corpus/${2:?which target?}
dir=${3:?which directory?}

case $1 in
unpack)
    mkdir -p "$dir"
    [ ! -d "$corpus" ] || cp "$corpus"/* "$dir"
    [ ! -f "$corpus.hex" ] || DIR=$dir perl -MDigest::SHA=sha1_hex -ne '
        chomp;
        my $input = pack "H*", $_;
        open my $file, ">", "$ENV{DIR}/" . sha1_hex($input) or die "$ENV{DIR}: $!\n";
        print $file $input' "$corpus.hex"
    ;;
pack)
    find "$dir" -type f -regextype posix-extended -regex '.*/[0-9a-f]{40}' \
        -exec perl -0777 -ne 'print unpack("H*", $_), "\n"' {} + | LC_ALL=C sort -u >"$corpus.hex"
    ;;
*)
    echo "corpus: unknown command '$1': pack or unpack" >&2
    exit 2
    ;;
esac
