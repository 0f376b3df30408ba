// Requests to the keyspace, built or as bytes that a peer forwards, with snapshots between them; then a snapshot with
// edits. Every verdict can be answered; a snapshot gives the same state back; what loads can be saved again.
#include "input.h"
#include "state/keys/testing/master.h"

namespace conclave::fuzz {
namespace {

using namespace keys;
using namespace keys::testing;

void run(Master& master, const Request& request) {
  const auto* const transaction = std::get_if<TxnRequest>(&request.body);
  const auto* const restore = std::get_if<RestoreRequest>(&request.body);
  if (restore != nullptr && restore->revision > kImportedRevisionMax)
    return;  // no peer sends one, and no clock gives it
  const Verdict verdict = master.run(request.body, request.caller);
  if (transaction == nullptr || verdict.code != Code::ok) return;
  require(whole_response(master.keyspace, *transaction, verdict).has_value(), "a verdict can be answered");
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave;
  using namespace conclave::fuzz;
  Input in(data, size);
  const size_t edit_at = in.below(1024);
  const BytesView edit = in.bytes().substr(0, 4);
  Master master;
  for (Draw draw(in); !in.empty(); master.keyspace.sweep(in.below(4))) {
    if (in.below(8) != 0) {
      run(master, {Caller::cell(), draw.request(master.keyspace.revision())});
    } else if (const auto request = decode_request(in.bytes())) {
      run(master, *request);
    }
  }

  Bytes bytes = snapshot_of(master.keyspace);
  Keyspace same, edited;
  require(load(same, bytes) && same.digest() == master.keyspace.digest(), "a snapshot gives the same state back");
  bytes.replace(edit_at % bytes.size(), edit.size(), edit);
  if (!load(edited, bytes)) return 0;
  same.clear();
  require(load(same, snapshot_of(edited)) && same.digest() == edited.digest(), "what loads can be saved again");
  return 0;
}
