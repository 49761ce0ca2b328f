#include "CCrypto.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509.h>
#include <pthread.h>
#include <string.h>
#include <time.h>

// Disables libcrypto's cleanup at exit, which would free memory that is still in use by threads
// that are closing connections. This must be the first call into libcrypto.
__attribute__((constructor)) static void keep_until_the_end(void) {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

// A library context of our own: the default one reads openssl.cnf, which may leave algorithms out.
static pthread_once_t once = PTHREAD_ONCE_INIT;
static OSSL_LIB_CTX *library;
static EVP_MD *sha256;

static void start(void) {
  library = OSSL_LIB_CTX_new();
  // Fetched once: a fetch takes longer than the digest of a short text.
  if (library) sha256 = EVP_MD_fetch(library, "SHA256", NULL);
}

static bool is_ready(void) {
  pthread_once(&once, start);
  return sha256 != NULL;
}

ccrypto_hash *ccrypto_hash_new(void) {
  EVP_MD_CTX *hash = is_ready() ? EVP_MD_CTX_new() : NULL;
  if (hash && EVP_DigestInit_ex2(hash, sha256, NULL) == 1) return hash;
  EVP_MD_CTX_free(hash);
  return NULL;
}

bool ccrypto_hash_update(ccrypto_hash *hash, const void *bytes, size_t count) {
  return EVP_DigestUpdate(hash, bytes, count) == 1;
}

bool ccrypto_hash_digest(const ccrypto_hash *hash, uint8_t *digest) {
  EVP_MD_CTX *copy = EVP_MD_CTX_new();
  bool done = copy && EVP_MD_CTX_copy_ex(copy, hash) == 1 &&
              EVP_DigestFinal_ex(copy, digest, NULL) == 1;
  EVP_MD_CTX_free(copy);
  return done;
}

bool ccrypto_digest(const uint8_t *bytes, size_t count, uint8_t *digest) {
  return is_ready() && EVP_Digest(bytes, count, digest, NULL, sha256, NULL) == 1;
}

void ccrypto_hash_free(ccrypto_hash *hash) { EVP_MD_CTX_free(hash); }

ccrypto_key *ccrypto_key_of_seed(const uint8_t *seed) {
  if (!is_ready()) return NULL;
  return EVP_PKEY_new_raw_private_key_ex(library, "ED25519", NULL, seed, CCRYPTO_SEED);
}

bool ccrypto_key_seed(const ccrypto_key *key, uint8_t *seed) {
  size_t count = CCRYPTO_SEED;
  return EVP_PKEY_get_raw_private_key(key, seed, &count) == 1 && count == CCRYPTO_SEED;
}

bool ccrypto_key_public(const ccrypto_key *key, uint8_t *public_key) {
  size_t count = CCRYPTO_PUBLIC;
  return EVP_PKEY_get_raw_public_key(key, public_key, &count) == 1 && count == CCRYPTO_PUBLIC;
}

bool ccrypto_key_sign(ccrypto_key *key, const uint8_t *bytes, size_t count, uint8_t *signature) {
  EVP_MD_CTX *context = EVP_MD_CTX_new();
  size_t written = CCRYPTO_SIGNATURE;
  bool done = context &&
              EVP_DigestSignInit_ex(context, NULL, NULL, library, NULL, key, NULL) == 1 &&
              EVP_DigestSign(context, signature, &written, bytes, count) == 1 &&
              written == CCRYPTO_SIGNATURE;
  EVP_MD_CTX_free(context);
  return done;
}

void ccrypto_key_free(ccrypto_key *key) { EVP_PKEY_free(key); }

static int certificate_kind(const uint8_t *bytes, long count, int64_t *expiry) {
  const uint8_t *rest = bytes;
  X509 *certificate = X509_new_ex(library, NULL);
  struct tm end;
  int kind = CCRYPTO_OTHER;
  // If d2i_X509 fails, it frees the certificate and clears the pointer.
  if (certificate && d2i_X509(&certificate, &rest, count) && rest == bytes + count &&
      ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1) {
    *expiry = timegm(&end);
    bool altered = X509_self_signed(certificate, 0) == 1 && X509_self_signed(certificate, 1) == 0;
    kind = altered ? CCRYPTO_ALTERED : CCRYPTO_CERTIFICATE;
  }
  X509_free(certificate);
  return kind;
}

int ccrypto_der_kind(const uint8_t *bytes, size_t count, int64_t *expiry) {
  if (count == 0 || !is_ready()) return CCRYPTO_OTHER;
  int kind = certificate_kind(bytes, (long)count, expiry);
  if (kind == CCRYPTO_OTHER) {
    const uint8_t *first = bytes, *second = bytes;
    PKCS7 *bundle = d2i_PKCS7(NULL, &first, (long)count);
    PKCS12 *store = d2i_PKCS12(NULL, &second, (long)count);
    kind = bundle ? CCRYPTO_PKCS7 : store ? CCRYPTO_PKCS12 : CCRYPTO_OTHER;
    PKCS7_free(bundle);
    PKCS12_free(store);
  }
  // Clear the errors of failed parses, because libssh2 shares this thread's error queue.
  ERR_clear_error();
  return kind;
}

// PEM_read_bio_PUBKEY would also try private keys, and ask the terminal for their passphrase.
bool ccrypto_is_rsa_public_pem(const char *text) {
  BIO *input = is_ready() ? BIO_new_mem_buf(text, -1) : NULL;
  char *label = NULL, *header = NULL;
  uint8_t *der = NULL;
  long count = 0;
  EVP_PKEY *key = NULL;
  if (input && PEM_read_bio(input, &label, &header, &der, &count)) {
    const uint8_t *rest = der;
    if (!strcmp(label, PEM_STRING_PUBLIC)) key = d2i_PUBKEY_ex(NULL, &rest, count, library, NULL);
    if (!strcmp(label, PEM_STRING_RSA_PUBLIC)) key = d2i_PublicKey(EVP_PKEY_RSA, NULL, &rest, count);
  }
  bool is_rsa = key && EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA;
  EVP_PKEY_free(key);
  OPENSSL_free(label);
  OPENSSL_free(header);
  OPENSSL_free(der);
  BIO_free(input);
  ERR_clear_error();
  return is_rsa;
}

const char *ccrypto_version(void) { return OpenSSL_version(OPENSSL_VERSION_STRING); }
