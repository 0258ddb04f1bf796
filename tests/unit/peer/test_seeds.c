/* SPDX-License-Identifier: Apache-2.0 */
#include "server/peer/seeds.h"

#include "tests/lib/test.h"

static struct seeds parsed(const char *text)
{
    struct seeds seeds;
    struct problem problem;
    EXPECT_OK(seeds_parse(text, &seeds, &problem));
    return seeds;
}

TEST(seeds, a_list_is_split_at_commas_and_its_order_counts)
{
    struct seeds seeds = parsed(" a:1, [::1]:2,,");
    EXPECT_EQ(seeds.count, 2);
    EXPECT(strcmp(seeds.addresses[1], "[::1]:2") == 0);
    EXPECT_EQ(seeds.digest, parsed("a:1,[::1]:2").digest);
    EXPECT(seeds.digest != parsed("[::1]:2,a:1").digest);
    EXPECT_EQ(parsed("").count, 0);
}

TEST(seeds, repeated_too_many_and_too_long_addresses_are_refused)
{
    struct seeds seeds;
    struct problem problem;
    char long_one[DIRECTORY_ADDRESS_BYTES_MAX + 2] = "";
    memset(long_one, 'a', sizeof long_one - 1);
    EXPECT_STATUS(seeds_parse("a:1,host:word", &seeds, &problem), STATUS_INVALID);
    EXPECT(strstr(problem.message, "HOST:PORT") &&
           strstr(problem.message, "'host:word'"));
    EXPECT_STATUS(seeds_parse("a:65536", &seeds, &problem), STATUS_INVALID);
    EXPECT_STATUS(seeds_parse("http://a:1", &seeds, &problem), STATUS_INVALID);
    EXPECT_EQ(parsed("a,[::1],dns:///b:65535").count, 3);
    EXPECT_STATUS(seeds_parse("a:1,b:1,a:1", &seeds, &problem), STATUS_INVALID);
    EXPECT_STATUS(seeds_parse("a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q", &seeds, &problem),
                  STATUS_INVALID);
    EXPECT_STATUS(seeds_parse(long_one, &seeds, &problem), STATUS_INVALID);
}

/*
 * One letter per view, as the process at position `self` sees them (any other number: no seed).
 * e empty, D has a store, c contacted, d other seed list, s silent, m member, 1 sole member, o other cluster,
 * = the first seed under another address. Views beyond `seeds` are of nodes that are no seeds.
 */
static struct seeds_verdict decide(const char *seeds_text, const char *letters,
                                   size_t self)
{
    struct seeds seeds = parsed(seeds_text);
    struct seed_view views[SEEDS_MAX];
    size_t count = strlen(letters);
    for (size_t i = 0; i < count; i++) {
        char letter = letters[i];
        views[i] =
            (struct seed_view){.state = letter == 's'                   ? SEED_SILENT
                                        : strchr("m1o", letter) != NULL ? SEED_MEMBER
                                                                        : SEED_WAITING,
                               .instance = letter == '=' ? 100 : 100 + i,
                               .seeds_digest = seeds.digest + (letter == 'd'),
                               .has_store = letter == 'D',
                               .contacted = letter == 'c',
                               .cluster = letter == 'o' ? 8 : 7,
                               .node_count = letter == '1' ? 1 : 3};
    }
    return seeds_decide(&(struct seeds_survey){
        .seeds = &seeds, .views = views, .view_count = count, .instance = 100 + self});
}

TEST(seeds, of_all_answers_of_three_seeds_only_all_empty_lets_the_first_create)
{
    static const char kinds[] = "ecdsm1o";
    const size_t count = sizeof kinds - 1;
    for (size_t n = 0; n < count * count * count; n++) {
        const char letters[] = {kinds[n % count], kinds[n / count % count],
                                kinds[n / count / count], '\0'};
        for (size_t self = 0; self < 4; self++) {
            struct seeds_verdict verdict = decide("a,b,c", letters, self);
            EXPECT_EQ(verdict.action == SEEDS_CREATE, n == 0 && self == 0);
            EXPECT(verdict.action != SEEDS_JOIN ||
                   strchr("m1o", letters[verdict.view]) != NULL);
            EXPECT(seeds_reason(verdict.action) != NULL);
        }
    }
}

TEST(seeds, the_one_seed_with_a_store_creates_the_cluster)
{
    EXPECT_EQ(decide("a,b,c", "eDe", 0).action, SEEDS_WAIT_CREATOR);
    EXPECT_EQ(decide("a,b,c", "eDe", 1).action, SEEDS_CREATE);
    EXPECT_EQ(decide("a,b,c", "Dee", 0).action, SEEDS_CREATE);
    EXPECT_EQ(decide("a,b,c", "Des", 0).action, SEEDS_WAIT_SILENT);
    EXPECT_EQ(decide("a,b,c", "DeD", 0).action, SEEDS_WAIT_TWO_STORES);
    EXPECT_EQ(decide("a,b,c", "eDD", 2).action, SEEDS_WAIT_TWO_STORES);
}

TEST(seeds, one_member_is_enough_to_join)
{
    EXPECT_EQ(decide("a,b,c", "esm", 0).action, SEEDS_JOIN);
    EXPECT_EQ(decide("a,b,c", "ceem", 0).action, SEEDS_JOIN);
    EXPECT_EQ(decide("a,b,c", "cmmo", 0).action, SEEDS_JOIN);
    EXPECT_EQ(decide("a", "1", 9).action, SEEDS_JOIN);
}

TEST(seeds, a_node_that_is_its_only_seed_creates_nothing)
{
    EXPECT_EQ(decide("a", "e", 0).action, SEEDS_WAIT_ALONE);
    EXPECT_EQ(decide("a,b", "e=", 0).action, SEEDS_WAIT_ALONE);
}

TEST(seeds, a_new_cluster_takes_a_second_seed_before_other_nodes)
{
    EXPECT_EQ(decide("a,b,c", "1ee", 1).action, SEEDS_JOIN);
    EXPECT_EQ(decide("a,b,c", "1ee", 9).action, SEEDS_WAIT_SECOND_SEED);
    EXPECT_EQ(decide("a,b,c", "mse", 9).action, SEEDS_JOIN);
}

TEST(seeds, seeds_of_two_clusters_are_not_joined)
{
    EXPECT_EQ(decide("a,b,c", "meo", 1).action, SEEDS_WAIT_TWO_CLUSTERS);
}
