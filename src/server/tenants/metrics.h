// The metrics of all tenants in Prometheus' text format. With many tenants a job renders them in the background, since
// that takes too long for one turn of the loop. Loop thread only.
#pragma once

#include <memory>
#include <string>

#include "env/jobs.h"
#include "security/tenants/tenants.h"
#include "server/memory/refusals.h"

namespace conclave::server {

class TenantMetrics {
 public:
  static constexpr size_t kTenantsAtOnce = 200;
  static constexpr Duration kInterval = Duration::seconds(5);

  // References outlive *this.
  TenantMetrics(env::Executor& executor, const tenants::Tenants& tenants, const state::Service& state,
                const WriteRefusals& refusals);
  ~TenantMetrics() { executor_.cancel(timer_); }

  // Call it whenever the tenants were defined.
  void restart();
  // With more than kTenantsAtOnce tenants it is about kInterval old at most, and null before the first pass has ended.
  std::shared_ptr<const std::string> text();

 private:
  env::Progress work(Budget& budget);
  bool render(Budget& budget);

  env::Executor& executor_;
  const tenants::Tenants& tenants_;
  const state::Service& state_;
  const WriteRefusals& refusals_;
  std::shared_ptr<const std::string> text_;
  std::string unfinished_;
  size_t lines_ = 0;  // with values, in unfinished_
  env::TimerId timer_ = 0;
  env::Job job_;
};

}  // namespace conclave::server
