/* Satisfies the dynamic loader for libraries that Mesos links against and Debian 12 lacks.
   Mesos calls them only for TLS, authentication, downloads and diffs in the replicated log,
   none of which the lab enables. Functions that are bound lazily need no definition. */

/* Mesos takes their addresses, so they are bound when the library is loaded. */
void GENERAL_NAME_free(void) { __builtin_trap(); }
void PEM_read_bio_RSAPrivateKey(void) { __builtin_trap(); }
void PEM_read_bio_RSA_PUBKEY(void) { __builtin_trap(); }
void RSA_free(void) { __builtin_trap(); }
void X509_NAME_free(void) { __builtin_trap(); }

/* Every master initializes its CRAM-MD5 authenticator. 0 is SASL_OK. */
int sasl_auxprop_add_plugin(void) { return 0; }
int sasl_server_init(void) { return 0; }
