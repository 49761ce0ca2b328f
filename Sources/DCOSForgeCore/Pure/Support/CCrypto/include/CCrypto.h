// SHA-256, Ed25519 and X.509 of OpenSSL's libcrypto (3.0 or later), whatever openssl.cnf says.
// A function returns NULL or false if it runs out of memory.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CCRYPTO_MUST_USE __attribute__((warn_unused_result))

enum { CCRYPTO_DIGEST = 32, CCRYPTO_SEED = 32, CCRYPTO_PUBLIC = 32, CCRYPTO_SIGNATURE = 64 };

// Returns the version of the libcrypto that is loaded.
const char *_Nonnull ccrypto_version(void);

// SHA-256 of bytes that come in pieces.
typedef struct evp_md_ctx_st ccrypto_hash;
CCRYPTO_MUST_USE ccrypto_hash *_Nullable ccrypto_hash_new(void);
CCRYPTO_MUST_USE bool ccrypto_hash_update(ccrypto_hash *_Nonnull hash,
                                          const void *_Nullable bytes, size_t count);
// The digest of what has come so far; more may come.
CCRYPTO_MUST_USE bool ccrypto_hash_digest(const ccrypto_hash *_Nonnull hash,
                                          uint8_t *_Nonnull digest);
void ccrypto_hash_free(ccrypto_hash *_Nonnull hash);

// The digest of bytes that come at once.
CCRYPTO_MUST_USE bool ccrypto_digest(const uint8_t *_Nullable bytes, size_t count,
                                     uint8_t *_Nonnull digest);

// An Ed25519 private key, cleared when it is freed. Several threads may use it at once.
typedef struct evp_pkey_st ccrypto_key;
// Creates a key from a copy of the 32-byte seed, which RFC 8032 calls the private key.
CCRYPTO_MUST_USE ccrypto_key *_Nullable ccrypto_key_of_seed(const uint8_t *_Nonnull seed);
CCRYPTO_MUST_USE bool ccrypto_key_seed(const ccrypto_key *_Nonnull key, uint8_t *_Nonnull seed);
CCRYPTO_MUST_USE bool ccrypto_key_public(const ccrypto_key *_Nonnull key,
                                         uint8_t *_Nonnull public_key);
CCRYPTO_MUST_USE bool ccrypto_key_sign(ccrypto_key *_Nonnull key, const uint8_t *_Nullable bytes,
                                       size_t count, uint8_t *_Nonnull signature);
void ccrypto_key_free(ccrypto_key *_Nonnull key);

// The kinds of DER data. ALTERED is a self-signed certificate whose own key rejects its signature.
enum { CCRYPTO_OTHER, CCRYPTO_CERTIFICATE, CCRYPTO_ALTERED, CCRYPTO_PKCS7, CCRYPTO_PKCS12 };
// For a certificate, `expiry` gets its notAfter in seconds since 1970.
CCRYPTO_MUST_USE int ccrypto_der_kind(const uint8_t *_Nullable bytes, size_t count,
                                      int64_t *_Nonnull expiry);

CCRYPTO_MUST_USE bool ccrypto_is_rsa_public_pem(const char *_Nonnull text);
