/* Functions that the static libraries call, and whose symbol versions glibc 2.34 lacks. */
#include <complex.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

/* Foundation calls these two, whose current symbol versions need glibc 2.35. */
double hypot(double x, double y) { return cabs(CMPLX(x, y)); }

float hypotf(float x, float y) { return cabsf(CMPLXF(x, y)); }

/* libstdc++ calls this. glibc has it from 2.36 on, and also aborts if it gets no entropy. */
uint32_t arc4random(void) {
  uint32_t value;
  if (getentropy(&value, sizeof value) != 0) abort();
  return value;
}
