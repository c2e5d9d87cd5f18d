#include "build.h"

#include <cstring>
#include <elf.h>
#include <fstream>
#include <iterator>
#include <link.h>
#include <vector>

#include <butil/string_printf.h>
#include <bvar/variable.h>
#include <google/protobuf/stubs/common.h>
#include <openssl/sha.h>

namespace raftrig {
namespace {

std::string Exposed(const char* variable) {
  const std::string text = bvar::Variable::describe_exposed(variable);
  return text == "undefined" ? "" : text;
}

std::string Braft() { return BraftName(BRAFT_VERSION, Exposed("raft_revision"), BRAFT_HEADERS); }

// Files hold this program's code, braft's and brpc's.
std::vector<std::string> Files() {
  std::vector<std::string> files = {"/proc/self/exe"};
  dl_iterate_phdr(
      [](dl_phdr_info* info, size_t, void* files) {
        const std::string path = info->dlpi_name;
        const std::string name = path.substr(path.rfind('/') + 1);
        if (name.rfind("libbraft", 0) == 0 || name.rfind("libbrpc", 0) == 0) {
          static_cast<std::vector<std::string>*>(files)->push_back(path);
        }
        return 0;
      },
      &files);
  return files;
}

}  // namespace

std::string BraftName(const std::string& given, const std::string& commit, const std::string& headers) {
  std::string name = given + (given.empty() || commit.empty() ? "" : " ") + commit;
  const bool hash = headers.find(':') != std::string::npos;
  const bool agree = hash || !given.empty() || commit.rfind(headers, 0) == 0;
  if (!name.empty() && agree) return name;
  // Neighbouring commits share their headers, so these do not prove a commit.
  return name + (name.empty() ? "" : " ") + "with headers " + headers;
}

std::string Version() {
  const std::string brpc = Exposed("rpc_revision");  // with branch, commit and date behind a |
  return "braft " + Braft() + " (brpc " + brpc.substr(0, brpc.find('|')) + ")";
}

std::string Code(const std::string& elf) {
  Elf64_Ehdr head;
  if (elf.size() < sizeof(head) || elf.compare(0, SELFMAG, ELFMAG) != 0 ||
      elf[EI_CLASS] != ELFCLASS64) {
    return "";
  }
  memcpy(&head, elf.data(), sizeof(head));
  const auto section = [&](size_t i) {
    Elf64_Shdr s = {};
    const size_t at = head.e_shoff + i * sizeof(s);
    if (at < elf.size() && elf.size() - at >= sizeof(s)) memcpy(&s, elf.data() + at, sizeof(s));
    return s;
  };
  const auto bytes = [&](const Elf64_Shdr& s) {
    return s.sh_offset < elf.size() ? elf.substr(s.sh_offset, s.sh_size) : "";
  };
  const std::string names = bytes(section(head.e_shstrndx));
  std::string code;
  for (size_t i = 0; i < head.e_shnum; ++i) {
    const Elf64_Shdr s = section(i);
    const std::string name = s.sh_name < names.size() ? names.c_str() + s.sh_name : "";
    if (name == ".text" || name == ".rodata" || name == ".data" || name == ".data.rel.ro") {
      code += bytes(s);
    }
  }
  return code;
}

std::map<std::string, std::string> Build() {
  std::string code;
  for (const std::string& path : Files()) {
    std::ifstream file(path, std::ios::binary);
    code += Code(std::string(std::istreambuf_iterator<char>(file), {}));
  }
  unsigned char hash[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(code.data()), code.size(), hash);
  std::string program;
  for (int i = 0; i < 8; ++i) butil::string_appendf(&program, "%02x", hash[i]);
  return {
      {"braft", Braft()},
      {"brpc", Exposed("rpc_revision")},
      {"protobuf", google::protobuf::internal::VersionString(GOOGLE_PROTOBUF_VERSION)},
      {"compiler", __VERSION__},
      {"program", program},
  };
}

}  // namespace raftrig
