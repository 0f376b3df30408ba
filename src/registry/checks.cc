#include "registry/checks.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "base/alive.h"

namespace conclave::registry {
namespace {

constexpr Duration kPauseMin = Duration::millis(100);  // between two runs, however long one took

std::unexpected<Error> failed(std::string why) {
  return fail(ErrorKind::unavailable, std::move(why));
}

class TcpRun final : public CheckRun {
 public:
  TcpRun(env::Network& network, const env::Address& address, Duration patience, CheckDone done)
      : done_(std::move(done)) {
    network.connect(address, patience,
                    alive_.guard([this](const Result<std::unique_ptr<env::Stream>>& stream) { finish(stream); }));
  }

 private:
  void finish(const Result<std::unique_ptr<env::Stream>>& stream) {
    CheckDone done = std::move(done_);  // destroys *this
    if (stream) return done({});
    done(std::unexpected(stream.error()));
  }

  CheckDone done_;
  Alive alive_;
};

class HttpRun final : public CheckRun {
 public:
  HttpRun(env::Executor& executor, env::Network& network, const HttpCheck& check, Duration patience, CheckDone done)
      : done_(std::move(done)),
        call_(executor, network,
              {.server = check.address, .target = check.target, .patience = patience, .with_body = false},
              [this](const Result<http::Response>& response) { finish(response); }) {}

 private:
  void finish(const Result<http::Response>& response) {
    CheckDone done = std::move(done_);  // destroys *this
    if (!response) return done(std::unexpected(response.error()));
    if (response->status >= 200 && response->status < 300) return done({});
    done(failed(fmt::format("status {}", response->status)));
  }

  CheckDone done_;
  http::Call call_;
};

}  // namespace

// One check of a service, and its timer.
class Checks::Check {
 public:
  Check(const Outside& outside, CheckSpec spec, std::function<void()> changed)
      : outside_(outside), spec_(std::move(spec)), changed_(std::move(changed)) {
    is_ttl() ? await_renewal() : next(Duration());
  }
  ~Check() { outside_.executor.cancel(timer_); }
  Check(const Check&) = delete;
  Check& operator=(const Check&) = delete;

  bool is_ttl() const { return std::holds_alternative<TtlCheck>(spec_.what); }
  // Nothing: there is no result yet.
  const std::optional<Result<>>& health() const { return health_; }

  void renew(const Result<>& health) {
    outside_.executor.cancel(timer_);
    await_renewal();
    set(health);
  }

 private:
  void await_renewal() {
    timer_ = outside_.executor.schedule(spec_.every, [this] {
      set(failed(fmt::format("the service has sent no heartbeat for {} ms", spec_.every.ms())));
    });
  }
  void next(Duration pause) {
    timer_ = outside_.executor.schedule(pause, [this] { begin(); });
  }

  void begin() {
    began_ = outside_.clock.now();
    CheckDone done = [this](const Result<>& result) { end(result); };
    if (const auto* tcp = std::get_if<TcpCheck>(&spec_.what)) {
      run_ = std::make_unique<TcpRun>(outside_.network, tcp->address, spec_.patience, std::move(done));
    } else if (const auto* http = std::get_if<HttpCheck>(&spec_.what)) {
      run_ = std::make_unique<HttpRun>(outside_.executor, outside_.network, *http, spec_.patience, std::move(done));
    } else {
      run_ = outside_.run_command(std::get<CommandCheck>(spec_.what), std::move(done));
      // K1. The others end by themselves.
      timer_ = outside_.executor.schedule(spec_.patience, [this] {
        end(failed(fmt::format("the health check timed out after {} ms", spec_.patience.ms())));
      });
    }
  }

  void end(const Result<>& result) {
    outside_.executor.cancel(timer_);
    run_.reset();
    failures_ = result ? 0 : failures_ + 1;
    next(std::max(spec_.every - (outside_.clock.now() - began_), kPauseMin));
    // K2.
    if (result || failures_ >= spec_.failures) set(result);
  }

  void set(const Result<>& health) {
    const auto reason = [](const Result<>& of) { return of ? std::string() : of.error().message; };
    const bool same = health_ && health_->has_value() == health.has_value() && reason(*health_) == reason(health);
    health_ = health;
    if (!same) changed_();
  }

  const Outside& outside_;
  const CheckSpec spec_;
  const std::function<void()> changed_;
  std::optional<Result<>> health_;
  std::unique_ptr<CheckRun> run_;
  uint32_t failures_ = 0;
  Instant began_;
  env::TimerId timer_ = 0;
};

class Checks::Watched {
 public:
  Watched(const Outside& outside, const Tell& tell, ServiceSpec spec) : tell_(tell), spec_(std::move(spec)) {
    for (const CheckSpec& check : spec_.checks) {
      checks_.push_back(std::make_unique<Check>(outside, check, [this] { look(); }));
    }
    if (checks_.empty()) look();
  }

  const ServiceSpec& spec() const { return spec_; }
  bool renew(const Result<>& health) {
    bool found = false;
    for (const auto& check : checks_) {
      if (check->is_ttl()) check->renew(health);
      found = found || check->is_ttl();
    }
    return found;
  }

 private:
  void look() {
    Service service = spec_.service();
    service.passing = true;
    for (const auto& check : checks_) {
      if (!check->health() || *check->health() || !service.passing) continue;
      service.passing = false;
      service.reason = check->health()->error().message;
    }
    const auto has_result = [](const auto& check) { return check->health().has_value(); };
    if (!service.passing || std::ranges::all_of(checks_, has_result)) tell_(service.key(), &service);  // K2
  }

  const Tell& tell_;
  const ServiceSpec spec_;
  std::vector<std::unique_ptr<Check>> checks_;
};

Checks::Checks(Outside outside, Tell tell) : outside_(std::move(outside)), tell_(std::move(tell)) {}

Checks::~Checks() = default;

void Checks::use(const std::vector<ServiceSpec>& services) {
  for (auto service = services_.begin(); service != services_.end();) {
    if (std::ranges::find(services, service->second->spec()) != services.end()) {
      ++service;
      continue;
    }
    const std::string key = service->first;
    service = services_.erase(service);
    const auto has_key = [&](const ServiceSpec& spec) { return spec.service().key() == key; };
    if (std::ranges::none_of(services, has_key)) tell_(key, nullptr);
  }
  for (const ServiceSpec& spec : services) {
    std::unique_ptr<Watched>& watched = services_[spec.service().key()];
    if (watched == nullptr) watched = std::make_unique<Watched>(outside_, tell_, spec);
  }
}

bool Checks::renew(const std::string& key, const Result<>& health) {
  const auto found = services_.find(key);
  return found != services_.end() && found->second->renew(health);
}

}  // namespace conclave::registry
