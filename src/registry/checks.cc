#include "registry/checks.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "base/alive.h"
#include "base/assert.h"
#include "base/overloaded.h"

namespace conclave::registry {
namespace {

constexpr Duration kPauseMin = Duration::millis(100);  // between two runs, however long one took

std::unexpected<Error> failed(std::string why) {
  return fail(ErrorKind::unavailable, std::move(why));
}

CheckResult result_of(const Result<>& health) {
  if (health) return {.status = Status::passing};
  return {.status = Status::critical, .output = one_line(health.error().message, kOutputBytesMax)};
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

Service ServiceSpec::service() const {
  Service out{.name = name,
              .id = id,
              .port = port,
              .tags = tags,
              .passing = false,
              .reason = {},
              .address = address,
              .meta = meta,
              .given_name = given_name,
              .given_id = given_id};
  constexpr Overloaded kKindOf{
      [](const TcpCheck&) { return CheckKind::tcp; }, [](const HttpCheck&) { return CheckKind::http; },
      [](const CommandCheck&) { return CheckKind::command; }, [](const TtlCheck&) { return CheckKind::ttl; }};
  for (const CheckSpec& check : checks) {
    out.checks.push_back(
        {.kind = std::visit(kKindOf, check.what), .id = check.id, .name = check.name, .notes = check.notes});
  }
  return out;
}

// One check of a service, and its timers.
class Checks::Check {
 public:
  // `result`: that of the check which this one replaces, if any.
  Check(const Outside& outside, std::string key, CheckSpec spec, std::optional<CheckResult> result,
        std::function<void()> changed)
      : outside_(outside), key_(std::move(key)), spec_(std::move(spec)), changed_(std::move(changed)) {
    if (!result && spec_.initial) result = CheckResult{.status = *spec_.initial};
    if (result) keep(*std::move(result));
    spec_.is_ttl() ? await_renewal(spec_.every) : next(Duration());
  }
  ~Check() {
    outside_.executor.cancel(timer_);
    outside_.executor.cancel(expiry_timer_);
  }
  Check(const Check&) = delete;
  Check& operator=(const Check&) = delete;

  const CheckSpec& spec() const { return spec_; }
  // Nothing: there is no result yet.
  const std::optional<CheckResult>& result() const { return result_; }
  Duration remaining() const {
    return result_ ? std::max(valid_until_ - outside_.clock.now(), Duration()) : Duration();
  }

  void renew(CheckResult result, Duration lasts) {
    CONCLAVE_ASSERT(spec_.is_ttl());
    outside_.executor.cancel(timer_);
    await_renewal(std::min(lasts, spec_.every));
    set(std::move(result));
  }

  void restart_timers() {
    if (spec_.is_ttl()) {
      outside_.executor.cancel(timer_);
      await_renewal(spec_.every);
    }
    outside_.executor.cancel(expiry_timer_);
    if (auto result = std::exchange(result_, std::nullopt)) keep(*std::move(result));
  }

 private:
  void await_renewal(Duration lasts) {
    valid_until_ = outside_.clock.now() + lasts;
    timer_ = outside_.executor.schedule(lasts, [this] {
      set({.output = fmt::format("the service has sent no heartbeat for {} ms", spec_.every.ms())});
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
    if (result || failures_ >= spec_.failures) set(result_of(result));
  }

  void set(CheckResult result) {
    if (result_ == result) return;
    keep(std::move(result));
    changed_();
  }

  void keep(CheckResult result) {
    const bool was_critical = result_ && result_->status == Status::critical;
    result_ = std::move(result);
    if (result_->status != Status::critical) return outside_.executor.cancel(expiry_timer_);
    if (was_critical || spec_.deregister_after == Duration()) return;
    expiry_timer_ =
        outside_.executor.schedule(spec_.deregister_after, [&outside = outside_, key = key_] { outside.expired(key); });
  }

  const Outside& outside_;
  const std::string key_;
  const CheckSpec spec_;
  const std::function<void()> changed_;
  std::optional<CheckResult> result_;
  std::unique_ptr<CheckRun> run_;
  uint32_t failures_ = 0;
  Instant began_;
  Instant valid_until_;  // of a TTL check's result
  env::TimerId timer_ = 0;
  env::TimerId expiry_timer_ = 0;
};

class Checks::Watched {
 public:
  Watched(const Outside& outside, const Tell& tell) : outside_(outside), tell_(tell) {}

  void define(const ServiceSpec& spec) {
    if (spec == spec_) return;
    spec_ = spec;
    const std::string key = spec_.service().key();
    std::vector<std::unique_ptr<Check>> before = std::exchange(checks_, {});
    const auto take = [&](const auto& fits) {
      const auto found = std::ranges::find_if(before, [&](const auto& one) { return one && fits(one->spec()); });
      return found == before.end() ? nullptr : std::move(*found);
    };
    for (const CheckSpec& check : spec_.checks) {
      checks_.push_back(take([&](const CheckSpec& old) { return old == check; }));
    }
    for (size_t i = 0; i < checks_.size(); ++i) {
      if (checks_[i] != nullptr) continue;
      // A changed check keeps its result if it has the same ID, or if heartbeats still feed it.
      const CheckSpec& check = spec_.checks[i];
      const auto replaced = take([&](const CheckSpec& old) {
        return old.id == check.id && (!check.id.empty() || (old.is_ttl() && check.is_ttl()));
      });
      checks_[i] = std::make_unique<Check>(outside_, key, check, replaced ? replaced->result() : std::nullopt,
                                           [this] { look(); });
    }
    look();
  }

  const std::vector<std::unique_ptr<Check>>& checks() const { return checks_; }
  const std::string& maintenance() const { return maintenance_; }
  void set_maintenance(std::string_view reason) {
    maintenance_ = one_line(reason, kReasonBytesMax);
    look();
  }

 private:
  void look() {
    Service service = spec_.service();
    service.maintenance = !maintenance_.empty();
    service.passing = !service.maintenance;
    service.reason = maintenance_;
    bool lacks_result = false;
    for (size_t i = 0; i < checks_.size(); ++i) {
      const std::optional<CheckResult>& result = checks_[i]->result();
      lacks_result = lacks_result || !result;
      if (!result) continue;
      service.checks[i].status = result->status;
      if (result->status != Status::critical || !service.passing) continue;
      service.passing = false;
      service.reason = one_line(result->output, kReasonBytesMax);
    }
    if (service.passing && lacks_result) {
      if (!told_) return;  // K2
      assume_health(&service);
    }
    if (told_ == service) return;
    told_ = service;
    tell_(service.key(), &service);
  }

  // K3.
  void assume_health(Service* service) const {
    if (told_->port == service->port && told_->address == service->address && !told_->maintenance) {
      service->passing = told_->passing;
      service->reason = told_->reason;
      service->checks = told_->checks;
    } else {
      service->passing = false;
      service->reason = "a health check has no result yet";
    }
  }

  const Outside& outside_;
  const Tell& tell_;
  ServiceSpec spec_;
  std::vector<std::unique_ptr<Check>> checks_;
  std::string maintenance_;
  std::optional<Service> told_;
};

Checks::Checks(Outside outside, Tell tell) : outside_(std::move(outside)), tell_(std::move(tell)) {}

Checks::~Checks() = default;

void Checks::use(const std::vector<ServiceSpec>& services) {
  std::map<std::string, const ServiceSpec*> wanted;
  for (const ServiceSpec& spec : services) wanted[spec.service().key()] = &spec;
  for (auto service = services_.begin(); service != services_.end();) {
    if (wanted.contains(service->first)) {
      ++service;
      continue;
    }
    const std::string key = service->first;
    service = services_.erase(service);
    tell_(key, nullptr);
  }
  for (const auto& [key, spec] : wanted) {
    std::unique_ptr<Watched>& watched = services_[key];
    if (watched == nullptr) watched = std::make_unique<Watched>(outside_, tell_);
    watched->define(*spec);
  }
}

bool Checks::renew(const std::string& key, const Result<>& health) {
  const auto found = services_.find(key);
  if (found == services_.end()) return false;
  bool has_ttl = false;
  for (const auto& check : found->second->checks()) {
    if (!check->spec().is_ttl()) continue;
    check->renew(result_of(health), check->spec().every);
    has_ttl = true;
  }
  return has_ttl;
}

void Checks::renew(const std::string& key, size_t check, CheckResult result, Duration lasts) {
  result.output = one_line(result.output, kOutputBytesMax);
  services_.at(key)->checks().at(check)->renew(std::move(result), lasts);
}

void Checks::restart_timers(const std::string& key, size_t check) {
  services_.at(key)->checks().at(check)->restart_timers();
}

const std::optional<CheckResult>& Checks::result(const std::string& key, size_t check) const {
  return services_.at(key)->checks().at(check)->result();
}

Duration Checks::remaining(const std::string& key, size_t check) const {
  return services_.at(key)->checks().at(check)->remaining();
}

void Checks::set_maintenance(const std::string& key, std::string_view reason) {
  services_.at(key)->set_maintenance(reason);
}

const std::string& Checks::maintenance(const std::string& key) const {
  return services_.at(key)->maintenance();
}

}  // namespace conclave::registry
