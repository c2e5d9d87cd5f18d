# Finds OpenSSL. Its archives come first, but newer ones need further libraries, such as zstd and
# jitterentropy. If they do not link by themselves, the server uses the shared libraries, which the
# hosts' images have.
find_package(OpenSSL QUIET)
if(NOT OpenSSL_FOUND OR NOT ZLIB_FOUND)
  return()
endif()

include(CheckCXXSourceCompiles)
set(CMAKE_REQUIRED_INCLUDES ${OPENSSL_INCLUDE_DIR})
set(CMAKE_REQUIRED_LIBRARIES ${OPENSSL_LIBRARIES} ZLIB::ZLIB Threads::Threads ${CMAKE_DL_LIBS})
check_cxx_source_compiles("#include <openssl/ssl.h>
  int main() { return SSL_CTX_new(TLS_method()) == nullptr; }" OPENSSL_LINKS)
if(NOT OPENSSL_LINKS)
  find_library(shared_ssl libssl.so)
  find_library(shared_crypto libcrypto.so)
  if(shared_ssl AND shared_crypto)
    set(OPENSSL_LIBRARIES ${shared_ssl} ${shared_crypto})
  endif()
endif()
