// Shows how much of its memory the tree takes, and warns before the master begins to refuse writes. Follows a
// resized container, and keeps the memory account true to the resident size.
#pragma once

#include <memory>

#include "base/alive.h"
#include "os/world.h"
#include "server/memory/allocator.h"
#include "server/memory/governor.h"
#include "server/memory/limit.h"
#include "server/memory/refusals.h"
#include "server/memory/settings.h"
#include "server/network/part.h"
#include "server/part.h"
#include "server/replica/part.h"

namespace conclave::server {

// Returns the argument for an Allocator.
size_t huge_bytes_for(const MemorySettings& settings, bool is_witness);

class MemoryPart final : public Part, private replica::ReplicaObserver {
 public:
  // References outlive *this.
  MemoryPart(const MemorySettings& settings, std::shared_ptr<MemoryLimit> limit, bool is_witness, os::World& world,
             ReplicaPart& replica, NetworkPart& network, std::shared_ptr<const WriteRefusals> refusals);
  ~MemoryPart() override;

  Result<> start() override;
  void begin() override;
  void describe(wire::admin::ReplicaStatus* status) const override;
  bool refuses_connections() const override;
  // Returns whether the state has exceeded the limit ever since the start.
  bool has_never_fitted() const;
  std::vector<PartFigures> figures() const override;

 private:
  void on_applied(const state::Applied& applied) override;
  void on_state_replaced() override {}
  void on_serving_changed(bool /*serving*/) override {}

  bool has_much_to_free() const;
  void look();
  void govern();
  void trim();
  void follow_resize();
  void give_back();

  const MemorySettings& settings_;
  std::shared_ptr<MemoryLimit> limit_;
  const bool is_witness_;
  os::World& world_;
  ReplicaPart& replica_;
  NetworkPart& network_;
  std::shared_ptr<const WriteRefusals> refusals_;
  env::TimerId timer_ = 0;
  Allocator allocator_;
  Governor governor_;
  Governor::Decision decision_;
  uint64_t looks_ = 0;
  uint64_t defragmentations_ = 0;
  uint64_t keyspace_bytes_peak_ = 0;
  Instant quiet_until_{0};  // about fragmentation
  bool is_observing_ = false;
  bool is_releasing_ = false;
  bool wants_trim_ = false;
  bool is_trimming_ = false;
  bool warned_ = false;
  bool has_fitted_ = false;  // the tree was within its limit at some time while the replica served
  Alive alive_;
};

}  // namespace conclave::server
