# Checks PO files, and turns them into the tables of base/words.h and assets/base/words.js.
#
#     compile.pl FOLDER livetea.pot [de.po | en-XA]...
#
# Writes languages.c and each words-TAG.js into FOLDER, and prints how complete each language is.
# en-XA is the tests' generated language. Needs only the packages perl-base and gettext.
use strict;
use warnings;
use lib __FILE__ =~ s{[^/]*$}{.}r;
use Check;
use Po;

my ($folder, $pot, @sources) = @ARGV;
my (undef, @texts) = Po::read_file($pot);

# Doubled vowels make a text a third wider, like German. Accents about triple its bytes.
my %stretched;
@stretched{ 'a' .. 'z' } = qw(ạá ƀ ç ð ẹé ƒ ĝ ĥ ịí ĵ ķ ļ ṃ ñ ọó þ q ŕ š ţ ụú ṿ ŵ ẋ ý ž);

sub stretch {
    return '⟦' . shift =~ s{(?:%%|$Po::directive|$Check::token|&#?\w+;|[a-z])}{$stretched{$&} // $&}ger . '⟧';
}

sub generated_language {
    my %translated = map {
        (Po::key($_) => [ map { stretch($_) } grep { defined } @$_{qw(msgid msgid_plural)} ])
    } @texts;
    return { tag => 'en-XA', name => stretch('English'), rule => 'n!=1', is_for_tests => 1,
        translated => \%translated };
}

# Leaves an unchanged file alone, so that the build skips what depends on it.
sub write_file {
    my ($name, $content) = @_;
    my $path = "$folder/$name";
    local $/;
    if (open my $old, '<', $path) { return if <$old> eq $content }
    open my $file, '>', $path or die "$path: $!\n";
    print $file $content;
    close $file or die "$path: $!\n";
}

sub script_of {
    my ($language) = @_;
    my @members;
    for my $text (@texts) {
        my $forms = $language->{translated}{ Po::key($text) };
        next unless $forms && grep { m{^assets/} } @{ $text->{files} };
        my $key = Po::quote(join "\4", $text->{msgctxt} // (), $text->{msgid}) =~ s/\x04/\\u0004/r;
        my $value = join ',', map { Po::quote($_) } @$forms;
        push @members, defined $text->{msgid_plural} ? "${key}:[$value]" : "${key}:$value";
    }
    return "self.liveteaWords={plural:n=>+($language->{rule}),texts:{" . join(',', @members) . "}};\n";
}

sub c_string {
    return '"' . shift =~ s/([^ -~]|["\\?])/sprintf '\\%03o', ord $1/ger . '"';
}

# Returns the entries as struct language describes them.
sub entries_of {
    my ($language) = @_;
    my @entries;
    for my $text (@texts) {
        my $forms = $language->{translated}{ Po::key($text) } or next;
        my $context = $text->{msgid_plural} // $text->{msgctxt} // '';
        push @entries, join "\0", $text->{msgid}, $context, @$forms, '';
    }
    return sort @entries;
}

my ($functions, $rows) = ('', '');
for my $i (0 .. $#sources) {
    my $language = $sources[$i] eq 'en-XA' ? generated_language() : Check::load($sources[$i]);
    my @entries = entries_of($language);
    my @offsets = (0);
    push @offsets, $offsets[-1] + length for @entries;
    $functions .= "static unsigned plural_$i(uint64_t n) { return $language->{rule}; }\n";
    $rows .= '{' . join(",\n",
        '.tag = ' . c_string($language->{tag}),
        '.name = ' . c_string($language->{name}),
        '.is_for_tests = ' . ($language->{is_for_tests} // 0),
        ".plural = plural_$i",
        '.texts = ' . join("\n", map { c_string($_) } '', @entries),
        '.entries = (const uint32_t[]){' . join(',', @offsets) . '}',
        '.entries_count = ' . @entries) . "},\n";
    write_file("words-$language->{tag}.js", script_of($language));
    printf "%s: %d of %d texts are translated\n", $language->{tag}, 0 + @entries, 0 + @texts;
}
my $count = 1 + @sources;
write_file('languages.c', <<"END");
/* Made by compile.pl from the PO files. */
#include "base/words.h"
$functions
const struct language languages[] = {
{.tag = "en", .name = "English"},
$rows};
const uint8_t languages_count = $count;
_Static_assert($count <= LANGUAGES_MAX, "raise LANGUAGES_MAX in base/words.h");
END
