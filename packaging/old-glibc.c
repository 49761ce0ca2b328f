/* Functions that the static libraries call, and whose symbol versions glibc 2.34 lacks. */
#include <complex.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

/* Foundation; glibc 2.35. */
double hypot(double x, double y) { return cabs(CMPLX(x, y)); }

float hypotf(float x, float y) { return cabsf(CMPLXF(x, y)); }

/* libstdc++; glibc 2.36, which aborts in the same case. */
uint32_t arc4random(void) {
  uint32_t value;
  if (getentropy(&value, sizeof value) != 0) abort();
  return value;
}
