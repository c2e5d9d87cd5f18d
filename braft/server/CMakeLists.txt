# The server on an installed brpc and braft. -DCMAKE_PREFIX_PATH says where they
# are installed when that is not a system path.
cmake_minimum_required(VERSION 4.4)
project(braft-server CXX)

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(BRAFT_VERSION "" CACHE STRING
  "braft's version as the status shows it; empty takes the commit it was built from")

# A node's host has glibc and perhaps nothing else, so archives come first. (Beside its
# archive, upstream's libbraft.so has a brpc of its own inside.)
set(CMAKE_FIND_LIBRARY_SUFFIXES .a .so)

# All that is missing goes into one message.
find_package(Threads REQUIRED)
find_package(Protobuf QUIET)
find_package(ZLIB QUIET)
include(openssl.cmake)
set(missing "")
if(NOT Protobuf_FOUND OR NOT Protobuf_PROTOC_EXECUTABLE)
  list(APPEND missing "protobuf and protoc (Debian: libprotobuf-dev protobuf-compiler)")
endif()
if(NOT OpenSSL_FOUND)
  list(APPEND missing "OpenSSL (Debian: libssl-dev)")
endif()
if(NOT ZLIB_FOUND)
  list(APPEND missing "zlib (Debian: zlib1g-dev)")
endif()

# library(NAME header hint names...) sets NAME_INCLUDE and NAME_LIBRARY.
function(library name header hint)
  find_path(${name}_INCLUDE ${header})
  find_library(${name}_LIBRARY NAMES ${ARGN})
  if(NOT ${name}_INCLUDE OR NOT ${name}_LIBRARY)
    set(missing ${missing} "${hint}" PARENT_SCOPE)
  endif()
endfunction()
library(GFLAGS gflags/gflags.h "gflags (Debian: libgflags-dev)" gflags)
library(LEVELDB leveldb/db.h "leveldb (Debian: libleveldb-dev)" leveldb)
if(NOT VCPKG_TOOLCHAIN)  # whose leveldb has snappy only on request
  library(SNAPPY snappy.h "snappy, for leveldb (Debian: libsnappy-dev)" snappy)
endif()
set(hint "(see Building in braft/README.md)")
library(BRPC brpc/server.h "brpc 1.11.0 or later ${hint}" brpc)
library(BRAFT braft/raft.h "braft ${hint}" braft)

# These are linked if they exist, because brpc or leveldb may have been built with them.
set(optional thrift snappy crc32c)
set(optional_libraries "")
if(BRPC_INCLUDE)
  file(STRINGS ${BRPC_INCLUDE}/butil/config.h with_glog REGEX "^#define BRPC_WITH_GLOG 1")
endif()
if(with_glog)
  library(GLOG glog/logging.h "glog, with which brpc was built (Debian: libgoogle-glog-dev)" glog)
  add_compile_definitions(GLOG_USE_GLOG_EXPORT GLOG_USE_GFLAGS)  # glog 0.7 requires them
  list(APPEND optional unwind lzma)
  set(optional_libraries gcc_eh)  # first, because libunwind also defines its functions
  add_link_options(-no-pie)  # Debian's libunwind.a is not position-independent
endif()
foreach(name ${optional})
  find_library(optional_${name} ${name})
  if(optional_${name})
    list(APPEND optional_libraries ${optional_${name}})
  endif()
endforeach()

if(missing)
  list(JOIN missing ", " text)
  message(FATAL_ERROR "braft-server: missing: ${text}")
endif()

set(protos ${CMAKE_CURRENT_SOURCE_DIR}/atomic.proto ${CMAKE_CURRENT_SOURCE_DIR}/status.proto)
protobuf_generate_cpp(proto_sources proto_headers ${protos})
add_library(parts STATIC
  batch.cc build.cc compactor.cc connections.cc datadir.cc deferred_files.cc describe.cc files.cc
  kv_machine.cc kv_replica.cc machine.cc member.cc memory_log.cc merged_meta.cc messages.cc options.cc
  port.cc requests.cc service.cc state.cc synced_log.cc front/calls.cc front/connection.cc
  front/leaders.cc front/listener.cc front/protocol.cc front/server.cc front/spans.cc front/store.cc front/table.cc
  ${proto_sources} ${proto_headers})
include(headers.cmake)
set_source_files_properties(build.cc PROPERTIES
  COMPILE_DEFINITIONS "BRAFT_VERSION=\"${BRAFT_VERSION}\";BRAFT_HEADERS=\"${BRAFT_HEADERS}\"")
target_compile_options(parts PUBLIC -Wall -Wextra)
# The same code makes the same program, wherever it is built.
foreach(folder ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR} ${BRPC_INCLUDE} ${BRAFT_INCLUDE})
  target_compile_options(parts PUBLIC -fmacro-prefix-map=${folder}=.)
endforeach()
target_include_directories(parts PUBLIC ${CMAKE_CURRENT_BINARY_DIR})
target_include_directories(parts SYSTEM PUBLIC
  ${BRAFT_INCLUDE} ${BRPC_INCLUDE} ${LEVELDB_INCLUDE} ${GFLAGS_INCLUDE} ${GLOG_INCLUDE}
  ${OPENSSL_INCLUDE_DIR} ${Protobuf_INCLUDE_DIRS})
target_link_libraries(parts PUBLIC
  ${BRAFT_LIBRARY} ${BRPC_LIBRARY} ${LEVELDB_LIBRARY} ${GLOG_LIBRARY} ${optional_libraries}
  ${GFLAGS_LIBRARY} protobuf::libprotobuf ${OPENSSL_LIBRARIES} ZLIB::ZLIB Threads::Threads
  ${CMAKE_DL_LIBS} rt)
# Without --gc-sections, code of libstdc++'s that nothing calls wants the newest glibc.
target_link_options(parts PUBLIC -static-libstdc++ -static-libgcc -Wl,--gc-sections -Wl,--as-needed
  -Wl,--strip-debug)  # that of the libraries is 100 MB

add_executable(braft-server main.cc)
target_link_libraries(braft-server PRIVATE parts)

add_executable(server_test server_test.cc deferred_files_test.cc synced_log_test.cc)
# A server with a flag -fault: what a run's proof has to find.
add_executable(faulty-server EXCLUDE_FROM_ALL state.cc $<TARGET_OBJECTS:braft-server>)
target_compile_definitions(faulty-server PRIVATE RAFTRIG_FAULTS)
target_link_libraries(faulty-server PRIVATE parts)
target_link_libraries(server_test PRIVATE parts)
# It takes only the libraries and their flags from parts.
add_executable(stale_vote EXCLUDE_FROM_ALL ../findings/stale_vote.cc)
target_link_libraries(stale_vote PRIVATE parts)
set_target_properties(server_test faulty-server stale_vote PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
