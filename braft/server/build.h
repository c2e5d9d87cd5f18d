#ifndef RAFTRIG_BRAFT_BUILD_H_
#define RAFTRIG_BRAFT_BUILD_H_

#include <map>
#include <string>

namespace raftrig {

// BraftName combines the version that the user gave, the commit that braft's build recorded, and
// what its headers show (headers.cmake). The first two can be empty.
std::string BraftName(const std::string& given, const std::string& commit, const std::string& headers);

// Version names braft and brpc and their versions, as far as these tell.
std::string Version();

// Build is what this program was built from: versions by component and, as
// "program", a hash of its code, braft's and brpc's. It reads the program's
// file: once is enough.
std::map<std::string, std::string> Build();

// Code is what an ELF file has of instructions and constants. A comment does not
// change them, nor does a commit. It is empty for another file.
std::string Code(const std::string& elf);

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_BUILD_H_
