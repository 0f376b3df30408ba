// Manifests, and what agents and seeds answer to `conclave rollout`. No path of a manifest that is accepted leads out
// of the content's directory, and trackers that are added leave its identity alone.
#include <algorithm>
#include <array>
#include <filesystem>
#include <fmt/format.h>
#include <string>

#include "client/rollout/answers.h"
#include "input.h"
#include "services/swarm/manifest.h"

namespace conclave::fuzz {
namespace {

Bytes name(Input& in) {
  constexpr std::array<BytesView, 8> kNames = {"a", "b", "..", ".", "", "/", "/etc", "../a"};
  const BytesView text = in.flag() ? kNames[in.below(kNames.size())] : in.bytes();
  return fmt::format("{}:{}", text.size(), text);
}

// Well formed, with any names: libtorrent is not instrumented, so the fuzzer would not find the form by itself.
Bytes torrent(Input& in) {
  constexpr std::array kAttributes = {"", "4:attr1:x", "4:attr1:p", "4:attr1:l"};
  Bytes files;
  for (size_t count = in.below(4); count > 0; --count) {
    files += fmt::format("d{}6:lengthi1e4:pathl", kAttributes[in.below(kAttributes.size())]);
    for (size_t depth = in.below(4); depth > 0; --depth) files += name(in);
    files += "ee";
  }
  return fmt::format("d4:infod{}4:name{}12:piece lengthi16384e6:pieces20:{}ee",
                     files.empty() ? "6:lengthi1e" : "5:filesl" + files + "e", name(in), Bytes(20, 'h'));
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave;
  using namespace conclave::fuzz;
  Input in(data, size);
  const Bytes text = in.flag() ? torrent(in) : Bytes(in.take_rest());
  (void)rollout::read_health(text);
  (void)rollout::read_seed_status(text);
  const auto manifest = cli::read_manifest(text);
  if (!manifest) return 0;
  for (const cli::Manifest::File& file : manifest->files) {
    const std::filesystem::path path = file.path;
    require(path.is_relative() && *path.lexically_normal().begin() == manifest->name && manifest->name != "..",
            "every file is inside the content");
  }
  const auto again = cli::read_manifest(cli::with_trackers(*manifest, {"http://10.0.0.1/announce"}));
  require(again && again->id == manifest->id, "trackers do not change the content");
  return 0;
}
