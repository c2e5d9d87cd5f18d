# Sets BRAFT_HEADERS to the commit whose headers are installed, or else to their hash. braft has no
# version number. Its build records the commit of whichever repository surrounds the build folder,
# so there is none after a build from an archive or beside the sources.
set(commit_of_40dea1ac ab0017f)
set(commit_of_4b0adda3 8d0128e)  # vcpkg's

file(GLOB headers ${BRAFT_INCLUDE}/braft/*.h)
list(FILTER headers EXCLUDE REGEX "\\.pb\\.h$")
set(hashes "")
foreach(header ${headers})
  file(SHA256 ${header} hash)
  string(APPEND hashes ${hash})
endforeach()
string(SHA256 hash "${hashes}")
string(SUBSTRING ${hash} 0 8 hash)
set(BRAFT_HEADERS "sha256:${hash}")
if(commit_of_${hash})
  set(BRAFT_HEADERS ${commit_of_${hash}})
endif()
