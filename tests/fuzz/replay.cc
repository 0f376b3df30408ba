// Takes the place of libFuzzer in the ordinary build: runs a fuzzer on the saved inputs in a directory.
#include <cstdint>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <set>
#include <vector>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

int main(int argc, char** argv) {
  namespace fs = std::filesystem;
  std::error_code error;
  const std::set<fs::path> inputs(fs::directory_iterator(argc == 2 ? argv[1] : "", error), fs::directory_iterator());
  if (inputs.empty()) {
    fmt::print(stderr, "{}: expected a directory with saved inputs (tests/fuzz/README.md)\n", argv[0]);
    return 2;
  }
  for (const fs::path& path : inputs) {
    fmt::print(stderr, "{}\n", path.string());  // After a crash, the last line names the input.
    std::ifstream file(path, std::ios::binary);
    if (!file) {
      fmt::print(stderr, "{}: cannot read this input\n", argv[0]);
      return 2;
    }
    const std::vector<uint8_t> input(std::istreambuf_iterator<char>(file), {});
    LLVMFuzzerTestOneInput(input.data(), input.size());
  }
  fmt::print("replayed {} inputs\n", inputs.size());
}
