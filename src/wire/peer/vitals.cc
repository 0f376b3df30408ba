#include "wire/peer/vitals.h"

#include <algorithm>
#include <utility>

#include "wire/peer/frame.h"

namespace conclave::wire::peer {

using HealthMessages = Vocabulary<env::Channel::health, 1, Vitals>;

static void put(Encoder& out, const Vitals& vitals) {
  out.u8(std::to_underlying(vitals.ailment));
  out.boolean(vitals.has_failed);
  out.boolean(vitals.may_vote);
  out.boolean(vitals.may_lead);
  out.boolean(vitals.serves_locks);
  out.fixed(static_cast<uint32_t>(std::min<int64_t>(vitals.sync_time.ms(), UINT32_MAX)));
  out.fixed(vitals.syncs);
  out.fixed(vitals.state_bytes_max);
  out.varint(vitals.hears.size());
  for (const ReplicaId id : vitals.hears) out.u8(id.value);
  if (vitals.refuses_clients || vitals.keyspace_bytes != 0) out.boolean(vitals.refuses_clients);
  if (vitals.keyspace_bytes == 0) return;
  out.fixed(vitals.keyspace_bytes);
  out.fixed(vitals.memory_limit);
}
static void get(Decoder& in, Vitals& vitals) {
  vitals.ailment = admin::Ailment{std::min(in.u8(), std::to_underlying(admin::Ailment::other))};
  vitals.has_failed = in.boolean();
  vitals.may_vote = in.boolean();
  vitals.may_lead = in.boolean();
  vitals.serves_locks = in.boolean();
  vitals.sync_time = Duration::millis(in.fixed<uint32_t>());
  vitals.syncs = in.fixed<uint64_t>();
  vitals.state_bytes_max = in.fixed<uint64_t>();
  const size_t count = in.count();
  if (count > UINT8_MAX) return in.fault();
  for (size_t i = 0; i < count; ++i) vitals.hears.emplace_back(in.u8());
  if (in.done()) return;
  const uint8_t flag = in.u8();
  vitals.refuses_clients = flag == 1;
  if (vitals.refuses_clients && in.done()) return;
  vitals.keyspace_bytes = in.fixed<uint64_t>();
  vitals.memory_limit = in.fixed<uint64_t>();
  if (flag > 1 || vitals.keyspace_bytes == 0) in.fault();
}

Bytes encode(const Vitals& message) {
  return HealthMessages::encode(message);
}
Result<Vitals> decode_vitals(BytesView frame) {
  auto message = HealthMessages::decode(frame);
  if (!message) return std::unexpected(message.error());
  return std::get<Vitals>(*std::move(message));
}

}  // namespace conclave::wire::peer
