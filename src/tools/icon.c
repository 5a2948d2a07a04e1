/* Draws the cup of assets/notifications/favicon.svg as a PNG at build time, because phones do not
 * take SVG icons.
 *
 *     livetea_icon OUTPUT.png PIXELS rounded|square|bare
 *
 * The cup is white. `rounded` and `square` put it on green. Phones cut their own shape out of a
 * square icon, so the cup stays within the middle 80%. `bare` has no background.
 */
#include <math.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

enum { PIXELS_MAX = 512, STEPS = 200, ROW_MAX = 1 + 4 * PIXELS_MAX };

/* The strokes as cubic Bézier curves, in the SVG's coordinates. */
static const double curves[][8] = {
    {8, 20, 16, 20, 26, 20, 34, 20},      {34, 20, 34, 23, 34, 26, 34, 29}, /* the bowl */
    {34, 29, 34, 35.6, 28.6, 41, 22, 41}, {22, 41, 21, 41, 21, 41, 20, 41},
    {20, 41, 13.4, 41, 8, 35.6, 8, 29},   {8, 29, 8, 26, 8, 23, 8, 20},
    {34, 23, 35, 23, 36, 23, 37, 23},     {37, 23, 39.8, 23, 42, 25.2, 42, 28}, /* the handle */
    {42, 28, 42, 30.8, 39.8, 33, 37, 33}, {37, 33, 36, 33, 35, 33, 33.5, 33},
    {15, 14, 13, 11, 17, 10, 15, 6},      {21, 14, 19, 11, 23, 10, 21, 6}, /* the steam */
    {27, 14, 25, 11, 29, 10, 27, 6},
};
static const double middle[2] = {24.5, 23.5}, pen_radius = 1.5, green[3] = {0x22, 0x69, 0x4a};

static double ink[PIXELS_MAX][PIXELS_MAX]; /* how much of each pixel the strokes cover */
static unsigned char rows[PIXELS_MAX * ROW_MAX], packed[2 * PIXELS_MAX * ROW_MAX];

/* How much of a pixel a shape covers whose edge is `depth` pixels beyond the pixel's centre. */
static double coverage(double depth)
{
    return fmin(fmax(depth + 0.5, 0), 1);
}

static void draw_dot(int size, double x, double y, double radius)
{
    for (int row = (int)fmax(y - radius - 1, 0); row < fmin(y + radius + 1, size); row++) {
        for (int col = (int)fmax(x - radius - 1, 0); col < fmin(x + radius + 1, size); col++) {
            double covered = coverage(radius - hypot(col + 0.5 - x, row + 0.5 - y));
            ink[row][col] = fmax(ink[row][col], covered);
        }
    }
}

/* `scale`: pixels for each unit of the SVG. */
static void draw_cup(int size, double scale)
{
    for (size_t i = 0; i < sizeof curves / sizeof *curves; i++) {
        for (int step = 0; step <= STEPS; step++) {
            double t = (double)step / STEPS, u = 1 - t, at[2];
            for (int axis = 0; axis < 2; axis++) {
                const double *p = &curves[i][axis];
                double place =
                    u * u * (u * p[0] + 3 * t * p[2]) + t * t * (3 * u * p[4] + t * p[6]);
                at[axis] = size / 2.0 + (place - middle[axis]) * scale;
            }
            draw_dot(size, at[0], at[1], pen_radius * scale);
        }
    }
}

static double rounded_square(int size, int row, int col)
{
    double half = size / 2.0, radius = size * 0.22;
    double x = fabs(col + 0.5 - half) - (half - radius),
           y = fabs(row + 0.5 - half) - (half - radius);
    return coverage(radius - hypot(fmax(x, 0), fmax(y, 0)));
}

/* Fills `rows` with RGBA pixels, and returns their length in bytes. */
static size_t paint(int size, bool is_bare, bool is_rounded)
{
    size_t len = 0;
    for (int row = 0; row < size; row++) {
        rows[len++] = 0; /* no filter */
        for (int col = 0; col < size; col++) {
            double white = is_bare ? 1 : ink[row][col], alpha = is_bare ? ink[row][col] : 1;
            if (is_rounded) alpha = rounded_square(size, row, col);
            for (int i = 0; i < 3; i++)
                rows[len++] = (unsigned char)lround(green[i] + (255 - green[i]) * white);
            rows[len++] = (unsigned char)lround(255 * alpha);
        }
    }
    return len;
}

static void write_u32(FILE *out, uLong value)
{
    for (int shift = 24; shift >= 0; shift -= 8)
        (void)fputc((int)(value >> shift & 0xff), out);
}

static void write_chunk(FILE *out, const char *type, const unsigned char *data, uLong len)
{
    write_u32(out, len);
    (void)fputs(type, out);
    (void)fwrite(data, 1, len, out);
    write_u32(out, crc32(crc32(0, (const Bytef *)type, 4), data, (uInt)len));
}

int main(int argc, char **argv)
{
    int size = argc == 4 ? (int)strtol(argv[2], NULL, 10) : 0;
    if (size < 1 || size > PIXELS_MAX) {
        (void)fprintf(stderr, "usage: livetea_icon OUTPUT.png PIXELS rounded|square|bare\n");
        return 1;
    }
    bool is_bare = strcmp(argv[3], "bare") == 0;
    draw_cup(size, size / (is_bare ? 44.0 : 62.0));
    size_t len = paint(size, is_bare, strcmp(argv[3], "rounded") == 0);
    uLongf packed_len = sizeof packed;
    FILE *out = fopen(argv[1], "wb");
    if (out == NULL || compress2(packed, &packed_len, rows, len, Z_BEST_COMPRESSION) != Z_OK) {
        perror(argv[1]);
        return 1;
    }
    uint8_t high = (uint8_t)(size >> 8), low = (uint8_t)size;
    const uint8_t header[13] = {0, 0, high, low, 0, 0, high, low, 8, 6}; /* 8 bits, RGBA */
    (void)fputs("\x89PNG\r\n\x1a\n", out);
    write_chunk(out, "IHDR", header, sizeof header);
    write_chunk(out, "IDAT", packed, packed_len);
    write_chunk(out, "IEND", packed, 0);
    if (fclose(out) == 0) return 0;
    perror(argv[1]);
    return 1;
}
