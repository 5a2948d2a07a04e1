#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/fields.h"
#include "base/json.h"

static const struct field fields[] = {
    {"name", .type = FIELD_TEXT, .is_required = true},
    {"uses", .type = FIELD_NUMBER, .least = 1, .most = 500, .may_repeat = true},
    {"about", .type = FIELD_NUMBER, .least = 1, .expected = "the number of a message"},
    {"read", .type = FIELD_FLAG},
    {"role", .type = FIELD_CHOICE, .choices = "guest member admin"},
    {"with", .type = FIELD_LIST},
    {"files", .type = FIELD_JSON},
    {"pretty", .type = FIELD_SWITCH},
    {"file", .type = FIELD_BYTES},
    {0},
};

static struct params params;
static struct field_error error;

static bool read_json_by(const struct field *table, const char *text)
{
    struct json *json;
    assert_int_equal(json_parse(&json, slice_from(text), NULL), 0);
    bool is_accepted = fields_read_json(&params, table, json, &error);
    json_free(json);
    return is_accepted;
}

static bool read_json(const char *text)
{
    return read_json_by(fields, text);
}

static bool read_query(const char *text)
{
    return fields_read_query(&params, fields, slice_from(text), QUERY_STRICT, &error);
}

static bool read_lenient(const char *text)
{
    return fields_read_query(&params, fields, slice_from(text), QUERY_LENIENT, &error);
}

static bool read_form(const char *text)
{
    params_read_form(&params, slice_from(text));
    return fields_check(&params, fields, &error);
}

static void assert_refused(bool is_accepted, const char *words)
{
    assert_false(is_accepted);
    if (strstr(error.message.text, words) == NULL)
        fail_msg("'%s' is not in: %s", words, error.message.text);
}

static void assert_read(bool is_accepted)
{
    assert_true(is_accepted);
    assert_true(slice_is(params_get(&params, "name"), "a b%31"));
    assert_int_equal(params_number(&params, "uses", 7), 500);
    assert_int_equal(params_number(&params, "about", 7), 7);
    assert_true(params_flag(&params, "read"));
}

static void every_source_gives_the_same_values(void **state)
{
    (void)state;
    assert_read(read_json("{\"name\":\"a b%31\",\"uses\":500,\"read\":true}"));
    assert_read(read_query("name=a+b%2531&&%75ses=%3500&read=true"));
    assert_read(read_form("name=a+b%2531&uses=500&read=true&csrf=x"));
}

static void every_source_names_the_field_and_the_cause(void **state)
{
    (void)state;
    assert_refused(read_json("{\"name\":\"\",\"uses\":501}"),
                   "The body's member 'uses' must be 1 to 500.");
    assert_refused(read_query("name=&uses=0"), "The parameter \"uses\" must be 1 to 500.");
    assert_refused(read_form("name=&uses=-1"), "The field \"uses\" must be 1 to 500.");
    assert_string_equal(error.field, "uses");
    assert_refused(read_json("{}"), "'name' is missing.");
    assert_refused(read_query(""), "\"name\" is missing.");
    assert_refused(read_form("uses=1"), "\"name\" is missing.");
}

static void values_must_be_as_declared(void **state)
{
    (void)state;
    assert_true(read_query("name&uses=1&role=admin&read=false&pretty"));
    assert_false(params_flag(&params, "read"));
    assert_refused(read_query("name&about=0"), "must be the number of a message.");
    assert_refused(read_query("name&role=mem"), "must be \"guest\", \"member\" or \"admin\".");
    assert_refused(read_query("name&read=1"), "must be true or false.");
    assert_refused(read_query("name&pretty=1"), "without a value.");
    assert_refused(read_json("{\"name\":\"\",\"uses\":1.5}"), "must be 1 to 500.");
    assert_refused(read_form("name=%FF"), "not valid UTF-8");
    assert_true(read_form("name=&read=off"));
    assert_false(params_flag(&params, "read"));
}

static void json_members_have_types(void **state)
{
    (void)state;
    assert_true(read_json("{\"name\":\"\",\"with\":[\"a\",\"b\"],\"files\":[{}]}"));
    assert_true(slice_is(params_get(&params, "with"), "a\nb\n"));
    assert_refused(read_json("{\"name\":null}"), "'name' must be a string.");
    assert_refused(read_json("{\"uses\":\"1\"}"), "'uses' must be a number.");
    assert_refused(read_json("{\"read\":\"true\"}"), "'read' must be true or false.");
    assert_refused(read_json("{\"with\":[\"a\",\"\"]}"), "'with' must be an array");
    assert_refused(read_json("{\"with\":\"a\"}"), "'with' must be an array");
    assert_refused(read_json("[]"), "must be an object.");
    assert_refused(read_json("null"), "must be an object.");
}

static void an_unknown_name_is_quoted_beside_the_known_ones(void **state)
{
    (void)state;
    assert_refused(read_json("{\"na\\nme\":1}"), "\"na\\u000ame\" is unknown. There may be ");
    assert_null(error.field);
    assert_refused(read_query("name&_unused_x"), "\"file\", and nothing else.");
    assert_refused(read_json_by(NULL, "{\"a\":1}"), "\"a\" is unknown. There are none here.");
    assert_true(fields_read_json(&params, NULL, NULL, &error));
}

static void a_strict_query_refuses_what_a_lenient_one_ignores(void **state)
{
    (void)state;
    assert_refused(read_query("name=a&name=b"), "\"name\" is given twice.");
    assert_refused(read_query("name=a&%zz=%zz"), "\"%zz\" is unknown.");
    assert_true(read_lenient("name=a&name=b&%zz=%zz"));
    assert_true(slice_is(params_get(&params, "name"), "a"));
    assert_int_equal(params.count, 1);
    assert_true(read_lenient("uses=1%&name=a"));
    assert_false(params_has(&params, "uses"));
    assert_refused(read_lenient("name=%zz"), "\"name\" is missing.");
    assert_refused(read_lenient("name=a&uses=x"), "must be 1 to 500.");
    assert_true(read_query("name&uses=1&uses=2"));
    assert_int_equal(params_number(&params, "uses", 0), 2);
}

static void only_bytes_may_have_another_encoding(void **state)
{
    (void)state;
    assert_true(read_query("name&file=%FF"));
    assert_true(slice_is(params_get(&params, "file"), "\xff"));
    assert_refused(read_query("name=%FF"), "\"name\" must be UTF-8.");
    assert_refused(read_query("name&file=%F"), "\"file\" must be percent-encoded.");
}

static int close_params(void **state)
{
    (void)state;
    params_close(&params);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_source_gives_the_same_values),
        cmocka_unit_test(every_source_names_the_field_and_the_cause),
        cmocka_unit_test(values_must_be_as_declared),
        cmocka_unit_test(json_members_have_types),
        cmocka_unit_test(an_unknown_name_is_quoted_beside_the_known_ones),
        cmocka_unit_test(a_strict_query_refuses_what_a_lenient_one_ignores),
        cmocka_unit_test(only_bytes_may_have_another_encoding),
    };
    params_init(&params);
    return cmocka_run_group_tests(tests, NULL, close_params);
}
