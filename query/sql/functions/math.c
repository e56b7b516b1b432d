/* SPDX-License-Identifier: Apache-2.0 */
/* The mathematical functions of integers and floats. numeric_math.c has those of numeric. */
#include <math.h>

#include "base/random.h"
#include "sql/functions/sql_state_format.h"
#include "sql/types/sql_loops.h"
#include "sql/types/sql_text.h"

#define RADIANS_PER_DEGREE (M_PI / 180)

static double sign_of(double x)
{
    return (x > 0) - (x < 0);
}

static double to_degrees(double x)
{
    return x / RADIANS_PER_DEGREE;
}

static double to_radians(double x)
{
    return x * RADIANS_PER_DEGREE;
}

static double cotangent(double x)
{
    return 1 / tan(x);
}

/* The functions of degrees scale their results so that 30, 45, 60 and 90 degrees are exact. */
static double small_sine(double x)
{
    return sin(to_radians(x)) / sin(to_radians(30)) / 2;
}

static double small_cosine(double x)
{
    return 1 - ((1 - cos(to_radians(x))) / (1 - cos(to_radians(60))) / 2);
}

struct direction {
    double sine;
    double cosine;
};

static struct direction direction_of(double degrees)
{
    double x = fmod(degrees, 360);
    struct direction sign = {x < 0 ? -1 : 1, 1};
    if (x < 0) {
        x = -x;
    }
    if (x > 180) {
        x = 360 - x;
        sign.sine = -sign.sine;
    }
    if (x > 90) {
        x = 180 - x;
        sign.cosine = -1;
    }
    return (struct direction){sign.sine * (x <= 30 ? small_sine(x) : small_cosine(90 - x)),
                              sign.cosine * (x <= 60 ? small_cosine(x) : small_sine(90 - x))};
}

static double sine_of_degrees(double x)
{
    return direction_of(x).sine;
}

static double cosine_of_degrees(double x)
{
    return direction_of(x).cosine;
}

static double tangent_of_degrees(double x)
{
    struct direction d = direction_of(x);
    struct direction unit = direction_of(45);
    return (d.sine / d.cosine / (unit.sine / unit.cosine)) + 0.0; /* adding 0.0 turns -0 into 0 */
}

static double cotangent_of_degrees(double x)
{
    struct direction d = direction_of(x);
    struct direction unit = direction_of(45);
    return (d.cosine / d.sine / (unit.cosine / unit.sine)) + 0.0;
}

static double arcsine_in_degrees(double x)
{
    double size = fabs(x);
    return copysign(size <= 0.5 ? asin(size) / asin(0.5) * 30 : 90 - (acos(size) / acos(0.5) * 60),
                    x);
}

static double arccosine_in_degrees(double x)
{
    return x > 0.5 ? acos(x) / acos(0.5) * 60 : 90 - arcsine_in_degrees(x);
}

static double arctangent_in_degrees(double x)
{
    return atan(x) / atan(1) * 45;
}

/* How to check a function's result for errors if it is zero, infinite or NaN. */
enum rule {
    ANY_RESULT,
    IN_DOMAIN, /* a NaN result means that the argument is outside the domain */
    IN_RANGE,  /* an infinite or zero result means overflow or underflow */
    ROOT,
    LOGARITHM,
};

/* clang-format off */
#define REAL_FUNCTIONS(X)                                                                          \
    X(ABS, "abs", fabs, ANY_RESULT)                                                                \
    X(SIGN, "sign", sign_of, ANY_RESULT)                                                           \
    X(CEIL, "ceil", ceil, ANY_RESULT)                                                              \
    X(CEILING, "ceiling", ceil, ANY_RESULT)                                                        \
    X(FLOOR, "floor", floor, ANY_RESULT)                                                           \
    X(ROUND, "round", rint, ANY_RESULT)                                                            \
    X(TRUNC, "trunc", trunc, ANY_RESULT)                                                           \
    X(SQRT, "sqrt", sqrt, ROOT)                                                                    \
    X(CBRT, "cbrt", cbrt, ANY_RESULT)                                                              \
    X(EXP, "exp", exp, IN_RANGE)                                                                   \
    X(LN, "ln", log, LOGARITHM)                                                                    \
    X(LOG, "log", log10, LOGARITHM)                                                                \
    X(LOG10, "log10", log10, LOGARITHM)                                                            \
    X(DEGREES, "degrees", to_degrees, IN_RANGE)                                                    \
    X(RADIANS, "radians", to_radians, IN_RANGE)                                                    \
    X(SIN, "sin", sin, IN_DOMAIN)                                                                  \
    X(COS, "cos", cos, IN_DOMAIN)                                                                  \
    X(TAN, "tan", tan, IN_DOMAIN)                                                                  \
    X(COT, "cot", cotangent, IN_DOMAIN)                                                            \
    X(ASIN, "asin", asin, IN_DOMAIN)                                                               \
    X(ACOS, "acos", acos, IN_DOMAIN)                                                               \
    X(ATAN, "atan", atan, ANY_RESULT)                                                              \
    X(SIND, "sind", sine_of_degrees, IN_DOMAIN)                                                    \
    X(COSD, "cosd", cosine_of_degrees, IN_DOMAIN)                                                  \
    X(TAND, "tand", tangent_of_degrees, IN_DOMAIN)                                                 \
    X(COTD, "cotd", cotangent_of_degrees, IN_DOMAIN)                                               \
    X(ASIND, "asind", arcsine_in_degrees, IN_DOMAIN)                                               \
    X(ACOSD, "acosd", arccosine_in_degrees, IN_DOMAIN)                                             \
    X(ATAND, "atand", arctangent_in_degrees, ANY_RESULT)                                           \
    X(SINH, "sinh", sinh, ANY_RESULT)                                                              \
    X(COSH, "cosh", cosh, ANY_RESULT)                                                              \
    X(TANH, "tanh", tanh, ANY_RESULT)                                                              \
    X(ASINH, "asinh", asinh, ANY_RESULT)                                                           \
    X(ACOSH, "acosh", acosh, IN_DOMAIN)                                                            \
    X(ATANH, "atanh", atanh, IN_DOMAIN)
/* clang-format on */

#define AS_VARIANT(id, name, compute, rule) REAL_##id,
#define AS_DEFINITION(id, name, compute, rule) {compute, rule},
#define AS_ENTRY(id, name, compute, rule) OF_REAL(name, SQL_FLOAT8, REAL_##id),

enum { REAL_FUNCTIONS(AS_VARIANT) };

static const struct {
    double (*compute)(double);
    enum rule rule;
} definitions[] = {REAL_FUNCTIONS(AS_DEFINITION)};

static bool check_range(struct sql_context *c, double result)
{
    return (result != 0 && !isinf(result)) ||
           sql_fail(c, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "value out of range: %s",
                    result == 0 ? "underflow" : "overflow");
}

static bool check_result(struct sql_context *c, enum rule rule, double x, double result)
{
    if (rule == IN_DOMAIN && isnan(result) && !isnan(x)) {
        return sql_fail(c, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "input is out of range");
    }
    if (rule == ROOT && x < 0) {
        return sql_fail(c, SQLSTATE_INVALID_ARGUMENT_FOR_POWER_FUNCTION,
                        "cannot take square root of a negative number");
    }
    if (rule == LOGARITHM && x <= 0) {
        return sql_fail(c, SQLSTATE_INVALID_ARGUMENT_FOR_LOGARITHM, "cannot take logarithm of %s",
                        x == 0 ? "zero" : "a negative number");
    }
    return rule != IN_RANGE || x == 0 || isinf(x) || check_range(c, result);
}

static bool real_kernel(struct sql_call *call, const union sql_value *const *args, size_t count,
                        union sql_value *results)
{
    double (*compute)(double) = definitions[call->function->variant].compute;
    enum rule rule = definitions[call->function->variant].rule;
    static double (*const roundings[])(double) = {[SQL_REAL_DOWN] = floor,
                                                  [SQL_REAL_UP] = ceil,
                                                  [SQL_REAL_TO_EVEN] = rint,
                                                  [SQL_REAL_TO_ZERO] = trunc};
    for (enum sql_real_rounding how = SQL_REAL_DOWN; how <= SQL_REAL_TO_ZERO; how++) {
        if (compute == roundings[how]) {
            sql_loop_round_reals(how, args[0], count, results);
            return true;
        }
    }
    if (call->function->variant == REAL_ABS) {
        sql_loop_absolute(args[0], count, results);
        return true;
    }
    for (size_t i = 0; i < count; i++) {
        double x = args[0][i].real;
        results[i].real = compute(x);
        if (rule != ANY_RESULT && !isnormal(results[i].real) &&
            !check_result(call->context, rule, x, results[i].real)) {
            return false;
        }
    }
    return true;
}

static bool check_power(struct sql_context *c, double base, double exponent, double result)
{
    if (isnan(base) || isnan(exponent)) {
        return true;
    }
    if (base == 0 && exponent < 0) {
        return sql_fail(c, SQLSTATE_INVALID_ARGUMENT_FOR_POWER_FUNCTION,
                        "zero raised to a negative power is undefined");
    }
    if (base < 0 && floor(exponent) != exponent) {
        return sql_fail(c, SQLSTATE_INVALID_ARGUMENT_FOR_POWER_FUNCTION,
                        "a negative number raised to a non-integer power yields a complex result");
    }
    return base == 0 || isinf(base) || isinf(exponent) || check_range(c, result);
}

static bool power_kernel(struct sql_call *call, const union sql_value *const *args, size_t count,
                         union sql_value *results)
{
    for (size_t i = 0; i < count; i++) {
        double base = args[0][i].real;
        double exponent = args[1][i].real;
        results[i].real = pow(base, exponent);
        if (!isnormal(results[i].real) &&
            !check_power(call->context, base, exponent, results[i].real)) {
            return false;
        }
    }
    return true;
}

/* 'variant' is 1 for degrees. */
static bool arctangent_of_two(struct sql_call *call)
{
    double angle = atan2(call->args[0].real, call->args[1].real);
    return sql_return_real(call, call->function->variant != 0 ? angle / atan(1) * 45 : angle);
}

static bool pi(struct sql_call *call)
{
    return sql_return_real(call, M_PI);
}

static bool draw(struct sql_call *call)
{
    struct sql_context *c = call->context;
    struct random mixer = random_seeded(c->settings->random_seed);
    struct random r = random_seeded(random_u64(&mixer) + c->random_count++);
    return sql_return_real(call, (double)(random_u64(&r) >> 11) * 0x1p-53);
}

static bool width_bucket(struct sql_call *call)
{
    double x = call->args[0].real;
    double first = call->args[1].real;
    double last = call->args[2].real;
    int64_t count = call->args[3].integer;
    if (count <= 0 || isnan(x) || !isfinite(first) || !isfinite(last) || first == last) {
        return sql_fail(call->context, SQLSTATE_INVALID_ARGUMENT_FOR_WIDTH_BUCKET_FUNCTION,
                        "width_bucket() needs a number, two different finite bounds and a "
                        "positive count");
    }
    if (first < last ? x < first : x > first) {
        return sql_return_integer(call, 0);
    }
    if (first < last ? x >= last : x <= last) {
        return sql_check_integer(call->context, SQL_INT4, count + 1) &&
               sql_return_integer(call, count + 1);
    }
    double passed = (double)count * (x - first) / (last - first);
    if (!isfinite(passed) || isinf(last - first)) {
        passed = (double)count * (((x / 2) - (first / 2)) / ((last / 2) - (first / 2)));
    }
    return sql_return_integer(call, (int64_t)(passed + 1));
}

struct histogram {
    struct sql_array *counts; /* NULL: there was no row */
    double first;
    double last;
};

/* Sets the histogram's buckets on first use, and later checks that they stay the same. A state
 * restored from its counts has NaN bounds, which match any bounds. */
static inline bool adopt_buckets(struct sql_call *call, struct histogram *h, double first,
                                 double last, size_t count)
{
    if (h->counts == NULL) {
        *h = (struct histogram){sql_array_new(call->arena, SQL_INT4, count), first, last};
    } else if (isnan(h->first)) {
        *h = (struct histogram){h->counts, first, last};
    }
    return (h->counts->count == count &&
            ((h->first == first && h->last == last) || isnan(first))) ||
           sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "the buckets of histogram() must be the same for all rows of a group");
}

static bool histogram_step(struct sql_call *call, void *state)
{
    enum { BUCKETS_MAX = 1000 * 1000 };
    struct histogram *h = state;
    double first = call->args[1].real;
    double last = call->args[2].real;
    int64_t count = call->args[3].integer;
    if (count <= 0 || count > BUCKETS_MAX || !(first < last)) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "histogram() needs a lower bound below the upper one, and 1 to %d buckets",
                        BUCKETS_MAX);
    }
    if (isnan(call->args[0].real)) {
        return sql_fail(call->context, SQLSTATE_INVALID_ARGUMENT_FOR_WIDTH_BUCKET_FUNCTION,
                        "histogram() has no bucket for NaN: correct the rows whose value = 'NaN', "
                        "or leave them out with FILTER");
    }
    return adopt_buckets(call, h, first, last, (size_t)count + 2) && width_bucket(call) &&
           sql_check_integer(call->context, SQL_INT4,
                             ++h->counts->values[call->result.integer].integer);
}

static bool histogram_finish(struct sql_call *call, void *state)
{
    const struct histogram *h = state;
    if (h->counts == NULL) {
        return sql_return_null(call);
    }
    call->result =
        sql_copy(call->arena, SQL_ARRAY_OF(SQL_INT4), (union sql_value){.array = h->counts});
    return true;
}

static void histogram_encode(struct sql_call *call, const void *state, struct buf *out)
{
    (void)call;
    const struct histogram *h = state;
    if (h->counts == NULL) {
        return;
    }
    sql_put_real(out, h->first);
    sql_put_real(out, h->last);
    buf_put_varint(out, h->counts->count);
    for (size_t i = 0; i < h->counts->count; i++) {
        buf_put_varint(out, (uint64_t)h->counts->values[i].integer);
    }
}

static void histogram_decode(struct sql_call *call, void *state, struct cursor *in)
{
    struct histogram *h = state;
    double first = sql_read_real(in);
    double last = sql_read_real(in);
    uint64_t count = cursor_varint(in);
    in->bad |= count < 3 || count > in->size || !(first < last || (isnan(first) && isnan(last)));
    if (in->bad || !adopt_buckets(call, h, first, last, count)) {
        return;
    }
    for (size_t i = 0; i < count && !in->bad; i++) {
        uint64_t more = cursor_varint(in);
        in->bad = in->bad || more > INT32_MAX ||
                  !sql_check_integer(call->context, SQL_INT4,
                                     h->counts->values[i].integer += (int64_t)more);
    }
}

static void histogram_restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    if (values[0].null) {
        return;
    }
    const struct sql_array *given = values[0].value.array;
    struct histogram *h = state;
    bool is_valid = given->count >= 3;
    adopt_buckets(call, h, NAN, NAN, given->count);
    for (size_t i = 0; i < given->count && is_valid; i++) {
        is_valid = given->nulls[i] == 0 && given->values[i].integer >= 0;
        h->counts->values[i] = given->values[i];
    }
    if (!is_valid) {
        sql_state_fail_parts(call);
    }
}

static const struct sql_state_codec histogram_codec = {.format = SQL_FORMAT_HISTOGRAM,
                                                       .encode = histogram_encode,
                                                       .merge = histogram_decode,
                                                       .restore = histogram_restore};
static const struct sql_aggregate histogram = {.state_size = sizeof(struct histogram),
                                               .step = histogram_step,
                                               .finish = histogram_finish,
                                               .codec = &histogram_codec};

static uint64_t size_of(int64_t x)
{
    return x < 0 ? -(uint64_t)x : (uint64_t)x;
}

static bool return_size(struct sql_call *call, uint64_t size, uint64_t factor)
{
    int64_t product = 0;
    if (__builtin_mul_overflow(size, factor, &product)) {
        return sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "%s out of range",
                        sql_type_name(call->result_type));
    }
    return sql_check_integer(call->context, call->result_type, product) &&
           sql_return_integer(call, product);
}

static bool absolute(struct sql_call *call)
{
    return return_size(call, size_of(call->args[0].integer), 1);
}

static bool modulo(struct sql_call *call)
{
    int64_t divisor = call->args[1].integer;
    if (divisor == 0) {
        return sql_fail(call->context, SQLSTATE_DIVISION_BY_ZERO, "division by zero");
    }
    return sql_return_integer(call, divisor == -1 ? 0 : call->args[0].integer % divisor);
}

/* 'variant' is 1 for the least common multiple. */
static bool common_divisor(struct sql_call *call)
{
    uint64_t a = size_of(call->args[0].integer);
    uint64_t b = size_of(call->args[1].integer);
    uint64_t divisor = a;
    for (uint64_t rest = b; rest != 0;) {
        uint64_t next = divisor % rest;
        divisor = rest;
        rest = next;
    }
    return call->function->variant == 0 || divisor == 0 ? return_size(call, divisor, 1)
                                                        : return_size(call, a / divisor, b);
}

#define OF_REAL(name, type, which) {name, type, {type}, .variant = (which), .kernel = real_kernel}
#define INTEGER(type)                                                                              \
    {"abs", type, {type}, .call = absolute}, {"@", type, {type}, .call = absolute},                \
    {                                                                                              \
        "mod", type, {type, type}, .call = modulo                                                  \
    }
#define TWO_REALS {SQL_FLOAT8, SQL_FLOAT8}

static const struct sql_function functions[] = {
    OF_REAL("@", SQL_FLOAT8, REAL_ABS),
    OF_REAL("@", SQL_FLOAT4, REAL_ABS),
    OF_REAL("abs", SQL_FLOAT4, REAL_ABS),
    OF_REAL("|/", SQL_FLOAT8, REAL_SQRT),
    OF_REAL("||/", SQL_FLOAT8, REAL_CBRT),
    {"^", SQL_FLOAT8, TWO_REALS, .kernel = power_kernel},
    {"power", SQL_FLOAT8, TWO_REALS, .kernel = power_kernel},
    {"pow", SQL_FLOAT8, TWO_REALS, .kernel = power_kernel},
    {"atan2", SQL_FLOAT8, TWO_REALS, arctangent_of_two, .variant = 0},
    {"atan2d", SQL_FLOAT8, TWO_REALS, arctangent_of_two, .variant = 1},
    {"pi", SQL_FLOAT8, {SQL_NONE}, .call = pi},
    {"random", SQL_FLOAT8, {SQL_NONE}, draw, .flags = SQL_VOLATILE},
    {"width_bucket",
     SQL_INT4,
     {SQL_FLOAT8, SQL_FLOAT8, SQL_FLOAT8, SQL_INT4},
     .call = width_bucket},
    {"histogram",
     SQL_ARRAY_OF(SQL_INT4),
     {SQL_FLOAT8, SQL_FLOAT8, SQL_FLOAT8, SQL_INT4},
     .aggregate = &histogram},
    INTEGER(SQL_INT4),
    INTEGER(SQL_INT8),
    INTEGER(SQL_INT2),
    {"gcd", SQL_INT4, {SQL_INT4, SQL_INT4}, common_divisor, .variant = 0},
    {"gcd", SQL_INT8, {SQL_INT8, SQL_INT8}, common_divisor, .variant = 0},
    {"lcm", SQL_INT4, {SQL_INT4, SQL_INT4}, common_divisor, .variant = 1},
    {"lcm", SQL_INT8, {SQL_INT8, SQL_INT8}, common_divisor, .variant = 1},
    REAL_FUNCTIONS(AS_ENTRY)};

const struct sql_function_set sql_math_functions = {functions, SQL_COUNT(functions)};
