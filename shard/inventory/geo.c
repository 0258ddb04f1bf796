/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/inventory/geo.h"

/* Fixed point: 2^60 is one. Products need twice the bits. */
__extension__ typedef __int128 geo_wide;

enum {
    GEO_BITS = 60,
    GEO_TERMS_MAX = 64, /* of a series; each adds at least half a bit */
};

static const int64_t GEO_ONE = (int64_t)1 << GEO_BITS;
static const int64_t GEO_PI = 3622009729038561421;
static const int64_t GEO_HALF_TURN_E7 = 1800000000;
static const int64_t GEO_RADIUS_M = 6371009; /* mean radius of the Earth (IUGG) */

static int64_t geo_product(int64_t a, int64_t b)
{
    return (int64_t)((geo_wide)a * b / GEO_ONE);
}

static int64_t geo_radians(int64_t degrees_e7)
{
    return (int64_t)((geo_wide)degrees_e7 * GEO_PI / GEO_HALF_TURN_E7);
}

/* Taylor's series, for an angle within a quarter turn. */
static int64_t geo_sine_near(int64_t angle)
{
    int64_t square = geo_product(angle, angle);
    int64_t term = angle, sum = angle;
    for (int i = 1; i < GEO_TERMS_MAX && term != 0; i++) {
        term = -geo_product(term, square) / (2 * i * (2 * i + 1));
        sum += term;
    }
    return sum;
}

/* Within half a turn. */
static int64_t geo_sine(int64_t angle)
{
    if (angle > GEO_PI / 2) {
        return geo_sine_near(GEO_PI - angle);
    }
    return angle < -GEO_PI / 2 ? geo_sine_near(-GEO_PI - angle) : geo_sine_near(angle);
}

static int64_t geo_cosine(int64_t angle)
{
    return geo_sine(GEO_PI / 2 - (angle < 0 ? -angle : angle));
}

/* Rounded down. Newton's method, from a power of two that is not below the root. */
static int64_t geo_root(geo_wide square)
{
    if (square == 0) {
        return 0;
    }
    const uint64_t high = (uint64_t)(square >> 64);
    const int bits =
        high != 0 ? 128 - __builtin_clzll(high) : 64 - __builtin_clzll((uint64_t)square);
    int64_t root = (int64_t)1 << (bits + 1) / 2;
    for (int64_t next; (next = (root + (int64_t)(square / root)) / 2) < root;) {
        root = next;
    }
    return root;
}

/* The arc whose sine it is, from 0 to one over the root of two, where the series is quick.
 */
static int64_t geo_arc_near(int64_t sine)
{
    int64_t square = geo_product(sine, sine);
    int64_t power = sine, sum = sine;
    for (int i = 1; i < GEO_TERMS_MAX && power != 0; i++) {
        power = (int64_t)((geo_wide)geo_product(power, square) * (2 * i - 1) / (2 * i));
        sum += power / (2 * i + 1);
    }
    return sum;
}

static int64_t geo_arc(int64_t sine)
{
    geo_wide square = (geo_wide)sine * sine, one = (geo_wide)GEO_ONE * GEO_ONE;
    if (2 * square <= one) {
        return geo_arc_near(sine);
    }
    return square >= one ? GEO_PI / 2 : GEO_PI / 2 - geo_arc_near(geo_root(one - square));
}

struct geo_vector geo_vector_of(struct geo_point point)
{
    const int64_t up = geo_radians(point.latitude_e7),
                  round = geo_radians(point.longitude_e7);
    const int64_t radius = geo_cosine(up);
    return (struct geo_vector){{geo_product(radius, geo_cosine(round)),
                                geo_product(radius, geo_sine(round)), geo_sine(up)}};
}

struct geo_chord {
    geo_wide square;
    geo_wide bound; /* at least its length */
};

static struct geo_chord geo_chord(const struct geo_vector *a, const struct geo_vector *b)
{
    struct geo_chord chord = {0};
    for (unsigned i = 0; i < 3; i++) {
        const int64_t side = a->axes[i] - b->axes[i];
        chord.square += (geo_wide)side * side;
        chord.bound += side < 0 ? -side : side;
    }
    return chord;
}

int64_t geo_vector_distance_m(const struct geo_vector *a, const struct geo_vector *b)
{
    int64_t arc = geo_arc(geo_root(geo_chord(a, b).square / 4));
    return (int64_t)((geo_wide)arc * 2 * GEO_RADIUS_M / GEO_ONE);
}

int64_t geo_distance_m(struct geo_point a, struct geo_point b)
{
    const struct geo_vector from = geo_vector_of(a), to = geo_vector_of(b);
    return geo_vector_distance_m(&from, &to);
}

/* Arcs differ by at least as much as their chords, so chords that differ by over two metres decide. */
int geo_compare(const struct geo_vector *from, const struct geo_vector *a,
                const struct geo_vector *b)
{
    const struct geo_chord x = geo_chord(from, a), y = geo_chord(from, b);
    const geo_wide margin = (x.bound + y.bound) * (2 * GEO_ONE / GEO_RADIUS_M);
    geo_wide difference = x.square - y.square;
    if (difference != 0 && difference >= -margin && difference <= margin) {
        difference = geo_vector_distance_m(from, a) - geo_vector_distance_m(from, b);
    }
    return (difference > 0) - (difference < 0);
}
