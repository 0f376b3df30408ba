// Looks at the cell and the StatefulSet, and takes the pod's next step (steps.h). The calls block; one thread at a
// time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "admin/member/session.h"
#include "admin/session/report.h"
#include "base/result.h"
#include "services/pod/pod.h"
#include "services/pod/probe.h"
#include "services/pod/server_config.h"
#include "services/pod/stateful_set.h"
#include "services/pod/steps.h"

namespace conclave::cli {

struct StewardOptions {
  Pod pod;
  std::optional<StatefulSet> set;  // nothing: there is no Kubernetes to ask, and no member is removed for its size
  int64_t listed = 0;              // pods in the server's configuration
  bool may_found = false;          // the server may found a cell of them, which is not recorded yet
  std::optional<uint16_t> tls_port;
  std::function<Result<TlsContext>()> read_tls;
  std::string password;  // of the super user
};

class Steward {
 public:
  Steward(StewardOptions options, PodState& state);

  enum class Next {
    soon,
    later,    // the pod is a member as it should be
    restart,  // the server waits to found a cell with other pods than there are now
  };
  Next attend();
  // For a pod that was told to stop. It leaves the cell if it is to.
  bool may_stop();

 private:
  struct Sight {
    PodView view;
    uint64_t version = 0;  // of the membership
    MemberOptions master;
  };

  std::optional<int64_t> wanted_replicas();
  env::Address address_of(int64_t ordinal) const;
  Result<CellReport> ask(const std::vector<env::Address>& servers) const;
  // Error: what keeps the pod from seeing a cell with a master.
  Result<Sight> look(std::optional<int64_t> replicas);
  bool nothing_changed(std::optional<int64_t> replicas) const;
  void take(const MemberStep& step, const Sight& sight);
  void record_founding();
  void warn_once(std::string_view what, const std::string& reason);

  const StewardOptions options_;
  PodState& state_;
  bool recorded_ = false;
  bool was_ready_ = false;        // from then on the server alone says whether the pod is ready
  std::optional<uint64_t> goal_;  // what the master had committed at the last look
  std::optional<Sight> settled_;  // when there was nothing to do
  std::optional<std::chrono::steady_clock::time_point> last_seen_;  // a master, since it was told to stop
  std::map<std::string, std::string> warned_;                       // the last reason of each warning
};

}  // namespace conclave::cli
