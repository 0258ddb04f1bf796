/* SPDX-License-Identifier: Apache-2.0 */
#include "client/cli/manifest/manifest.h"
#include "client/cli/manifest/manifest_write.h"
#include "tests/lib/test.h"

#define HEAD "apiVersion: souk.dev/v1\nkind: Cluster\n"

static bool read_text(const char *text, struct manifest_file *file)
{
    FILE *in = tmpfile();
    EXPECT(in != NULL && fputs(text, in) >= 0 && fseek(in, 0, SEEK_SET) == 0);
    bool good = manifest_read(in, "m.yaml", file);
    EXPECT_EQ(fclose(in), 0);
    return good;
}

TEST(manifest, documents_become_json_and_fields_keep_their_positions)
{
    struct manifest_file file;
    EXPECT(read_text("\xef\xbb\xbf---\n" HEAD "spec:\r\n"
                     "  replicationFactor: 3\n"
                     "  nodes:\n"
                     "    - {name: 007, drain: True}\n"
                     "    - name: 'true'\n"
                     "      zone:\n"
                     "---\n---\n" HEAD "spec: {}\n",
                     &file));
    EXPECT_EQ(file.count, 2);
    const struct manifest *first = &file.manifests[0];
    json_t *wanted =
        json_pack("{s:s,s:[{s:s,s:b},{s:s,s:n}]}", "replicationFactor", "3", "nodes",
                  "name", "007", "drain", 1, "name", "true", "zone");
    EXPECT(json_equal(first->spec, wanted));
    EXPECT_EQ(manifest_locate(first, "spec.replication_factor").line, 5);
    EXPECT_EQ(manifest_locate(first, "spec.nodes[0].drain").column, 19);
    EXPECT_EQ(manifest_locate(first, "spec.nodes[1].drain").line, 8); /* its parent */
    EXPECT_EQ(manifest_locate(&file.manifests[1], "spec.nodes").line, 14);
    json_decref(wanted);
    manifest_close(&file);
}

TEST(manifest, a_bad_file_is_refused_with_line_column_and_cause)
{
    static const struct {
        const char *text;
        size_t line, column;
        const char *cause;
    } cases[] = {
        {"", 0, 0, "no manifest"},
        {"- a\n", 1, 1, "is a mapping"},
        {"kind: Cluster\napiVersion: v2\n", 2, 1, "must be souk.dev/v1"},
        {"apiVersion: souk.dev/v1\nspec: {}\n", 1, 1, "kind is required"},
        {HEAD "spec: 3\n", 3, 1, "must be a mapping"},
        {HEAD "specs: {}\n", 3, 1, "specs: unknown field"},
        {HEAD "spec:\n  a: 1\n  a: 2\n", 5, 3, "spec.a is given twice"},
        {HEAD "spec:\n\ta: 1\n", 4, 1, "invalid YAML"},
        {HEAD "spec: {a: \xff}\n", 3, 11, "UTF-8"},
        {HEAD "spec: {a: \"\\0\"}\n", 3, 11, "NUL"},
        {HEAD "spec: {[a]: 1}\n", 3, 8, "plain name"},
        {HEAD "spec: &s {a: *s}\n", 3, 14, "aliases"},
        {HEAD "spec: [[[[[[[[[[[[[[[[[[[[", 3, 22, "nested"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct manifest_file file;
        EXPECT(!read_text(cases[i].text, &file));
        EXPECT_STRING(strstr(file.error, cases[i].cause) ? cases[i].cause : file.error,
                      cases[i].cause);
        EXPECT_EQ(file.error_at.line, cases[i].line);
        EXPECT_EQ(file.error_at.column, cases[i].column);
        manifest_close(&file);
    }
}

TEST(manifest, a_character_of_a_text_is_found_in_every_style)
{
    static const struct {
        const char *text;
        size_t character, line, column;
    } cases[] = {
        {"a = \xc3\xa4 AND X", 11, 4, 16}, {"'a = ''b'' X'", 9, 4, 17},
        {"\"a = \\\"b\\\" X\"", 9, 4, 17}, {">- # a\n    a AND\n    b X", 9, 6, 7},
        {"\n    a\n    X", 3, 6, 5},       {"a =", 4, 4, 9},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct manifest_file file;
        char text[128];
        (void)snprintf(text, sizeof text, HEAD "spec:\n  w: %s\n", cases[i].text);
        EXPECT(read_text(text, &file));
        struct manifest_position at =
            manifest_locate_within(&file.manifests[0], "spec.w", cases[i].character);
        EXPECT_EQ(at.line, cases[i].line);
        EXPECT_EQ(at.column, cases[i].column);
        manifest_close(&file);
    }
}

TEST(manifest, a_fraction_of_a_second_is_written_in_milliseconds)
{
    json_t *spec = json_pack("{s:s,s:s}", "scanDuration", "0.100s", "window", "60.500s");
    char text[64] = "";
    FILE *out = fmemopen(text, sizeof text, "w");
    manifest_write(out, "", spec);
    EXPECT_EQ(fclose(out), 0);
    EXPECT(strcmp(text, "scanDuration: 100ms\nwindow: 60500ms\n") == 0);
    json_decref(spec);
}

TEST(manifest, what_is_written_reads_back)
{
    json_t *document =
        json_pack("{s:s,s:s,s:{s:[s,s,s,s,s,s,s,s],s:[{s:{s:b},s:[{s:s}]},{}],s:{},s:s}}",
                  "apiVersion", MANIFEST_API_VERSION, "kind", "K", "spec", "texts",
                  "true", "", "a: b #c", "x, y]", "\"\\\n\x1b", "\xc2\x85\xc3\xa4",
                  "a \xe2\x80\xa8 b\xef\xbf\xbf", "- 1 ", "list", "inner", "flag", 1,
                  "more", "a b", "c", "empty", "window", "61s");
    struct manifest_file file;
    char text[1024] = "";
    FILE *out = fmemopen(text, sizeof text, "w");
    manifest_write(out, "", document);
    EXPECT_EQ(fclose(out), 0);
    EXPECT(read_text(text, &file));
    EXPECT(json_equal(file.manifests[0].document, document));
    manifest_close(&file);
    json_decref(document);
}
