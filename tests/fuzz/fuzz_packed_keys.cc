// Compressible values are written, compacted and packed, also while a snapshot is taken. Then the snapshot is edited.
// It must give the same values back, and whatever loads and passes the scrub can be read, packed and saved again.
#include <array>

#include "input.h"
#include "state/keys/packing/documents.h"
#include "state/keys/testing/master.h"
#include "state/keys/upkeep/packer.h"
#include "state/keys/upkeep/scrub.h"

namespace conclave::fuzz {
namespace {

using namespace keys;
using namespace keys::testing;

class Packing {
 public:
  void run(Keyspace& keyspace, int64_t seconds) {
    now_.now_ms += 1000 * seconds;
    Budget all = Budget::unlimited();
    packer_.pack_some(keyspace, now_, all);
  }

 private:
  Packer packer_;
  Packer::Conditions now_{.now_ms = 1, .options = {.sample_bytes = 2 << 10, .dictionary_life = Duration::seconds(60)}};
};

bool passes_scrub(const Keyspace& keyspace) {
  Scrub scrub;
  scrub.read(keyspace, UINT64_MAX);
  return scrub.damage().empty();
}

void change(Input& in, Master& master, Packing& packing) {
  const uint64_t name = in.below(6);
  const Bytes key = std::to_string(name);
  switch (in.below(8)) {
    case 0:
      master.run(txn(DeleteRequest{key}));
      break;
    case 1:
      master.run(CompactRequest{master.keyspace.revision() - static_cast<int64_t>(in.below(8))});
      master.keyspace.sweep(in.below(16));
      break;
    case 2:
    case 3:
      packing.run(master.keyspace, static_cast<int64_t>(in.below(32)));
      break;
    default:
      master.run(txn(put(key, document(name % 2, name, in.below(8), 300 + 150 * name))));
  }
}

void check_edited(BytesView bytes) {
  Keyspace edited, again;
  if (!load(edited, bytes)) return;
  const bool is_intact = passes_scrub(edited);
  Packing packing;
  for (int round = 0; round < 4; ++round) packing.run(edited, 40);
  const Bytes plain = snapshot_of(edited, Measure::plain);
  if (!is_intact) return;
  edited.for_each(kEverything, {}, [&](const Version& version) { return !edited.copy_of(version).key.empty(); });
  require(load(again, snapshot_of(edited)) && snapshot_of(again, Measure::plain) == plain, "it can be saved again");
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave;
  using namespace conclave::fuzz;
  Input in(data, size);
  std::array<std::pair<size_t, BytesView>, 2> edits;
  for (auto& [place, replacement] : edits) {
    place = in.below(1 << 16);
    replacement = in.bytes().substr(0, 12);
  }
  Master master;
  Packing packing;
  for (size_t count = in.below(100); count > 0; --count) change(in, master, packing);

  const Bytes expected = snapshot_of(master.keyspace, Measure::plain);
  Bytes bytes;
  for (Cursor cursor(master.keyspace, Measure::packed); cursor.next(500, &bytes);) {
    for (size_t count = in.below(6); count > 0; --count) change(in, master, packing);
  }
  Keyspace same;
  require(load(same, bytes) && passes_scrub(same), "the snapshot loads");
  require(snapshot_of(same, Measure::plain) == expected, "the snapshot gives the same values back");
  for (const auto& [place, replacement] : edits) bytes.replace(place % bytes.size(), replacement.size(), replacement);
  check_edited(bytes);
  return 0;
}
