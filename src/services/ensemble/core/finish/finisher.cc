#include "services/ensemble/core/finish/finisher.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>

#include "base/log.h"

namespace conclave::ensemble {

using wire::zookeeper::FinishAction;
using wire::zookeeper::FinishStage;
using wire::zookeeper::FinishStatus;

FinishStatus Finisher::request(FinishAction action, Instant now) {
  if (action != FinishAction::status && phase_ == Phase::idle) {
    begin(action == FinishAction::check ? Goal::check : Goal::finish, now);
  } else if (action == FinishAction::finish) {
    goal_ = Goal::finish;
  }
  return phase_ == Phase::idle ? last_ : FinishStatus{.stage = FinishStage::working};
}

void Finisher::on_report(int64_t server, Readiness readiness) {
  if (readiness.zxid == step_ && asked_.contains(server)) reports_[server] = std::move(readiness);
}

void Finisher::advance(Instant now) {
  if (phase_ == Phase::idle && finishes_unasked_ && now >= retry_at_) {
    if (std::ranges::includes(ports_.synced_servers(), ports_.listed_servers())) begin(Goal::finish_if_all_agree, now);
  }
  if (phase_ == Phase::idle || phase_ == Phase::proposed) return;
  if (const auto absent = absent_servers(); !absent.empty()) return end(absent, now);
  if (phase_ != Phase::draining) {
    if (reports_.size() < asked_.size() && now < deadline_) return;
    if (const auto problems = problems_in_reports(); !problems.empty() || goal_ == Goal::check) {
      return end(problems, now);
    }
    if (phase_ == Phase::checking) return announce(FinishStep::pause, Phase::pausing, kPauseTimeout, now);
    phase_ = Phase::draining;
  }
  if (ports_.is_drained()) {
    phase_ = Phase::proposed;
    ports_.propose_plan();
  } else if (now >= deadline_) {
    end({fmt::format("a voter did not write the last transactions to disk within {} ms", kPauseTimeout.ms())}, now);
  }
}

void Finisher::begin(Goal goal, Instant now) {
  goal_ = goal;
  asked_ = ports_.listed_servers();
  if (const auto absent = absent_servers(); !absent.empty()) return end(absent, now);
  announce(FinishStep::check, Phase::checking, kCheckTimeout, now);
}

void Finisher::announce(FinishStep step, Phase phase, Duration timeout, Instant now) {
  phase_ = phase;
  deadline_ = now + timeout;
  reports_.clear();
  step_ = ports_.announce(step, timeout);
}

void Finisher::end(const std::vector<std::string>& problems, Instant now) {
  if (std::exchange(phase_, Phase::idle) >= Phase::pausing) ports_.announce(FinishStep::resume, Duration{0});
  retry_at_ = now + kRetryAfter;
  const std::string text = fmt::to_string(fmt::join(problems, "\n"));
  if (text != last_.problems) {
    for (const std::string& problem : problems) {
      log::warning("ensemble", "the ensemble cannot become a cell yet", {{"reason", problem}});
    }
  }
  last_ = {.stage = problems.empty() ? FinishStage::ready : FinishStage::refused, .problems = text};
}

std::vector<std::string> Finisher::absent_servers() const {
  std::vector<std::string> problems;
  if (ports_.listed_servers() != asked_) return {"the list of servers is changing"};
  const std::set<int64_t> synced = ports_.synced_servers();
  for (const int64_t server : asked_) {
    if (!synced.contains(server)) problems.push_back(fmt::format("server {} is not in sync with the leader", server));
  }
  for (const int64_t server : synced) {
    if (asked_.contains(server)) continue;
    problems.push_back(fmt::format("server {} is not listed in the leader's zoo.cfg: stop it or add it", server));
  }
  return problems;
}

std::vector<std::string> Finisher::problems_in_reports() const {
  const auto own = reports_.find(self_);
  if (own == reports_.end()) return {"the ensemble did not commit a transaction in time"};
  std::vector<std::string> problems;
  for (const int64_t server : asked_) {
    const auto add = [&](std::string_view what) { problems.push_back(fmt::format("server {}: {}", server, what)); };
    const auto report = reports_.find(server);
    if (report == reports_.end()) {
      add("it did not answer in time. It is overloaded, or runs ZooKeeper or an earlier release of Conclave");
      continue;
    }
    const Readiness& readiness = report->second;
    std::ranges::for_each(readiness.problems, add);
    if (goal_ == Goal::finish_if_all_agree && !readiness.finishes_unasked) {
      add("it was started without --finish: restart it with that option, or run conclave migrate finish");
    }
    if (readiness.cell != own->second.cell && readiness.problems.empty() && own->second.problems.empty()) {
      add(fmt::format("it is configured for {}, but the leader for {}", readiness.cell, own->second.cell));
    }
    if (readiness.digest != own->second.digest) {
      add("its data differs from the leader's. Find the server that differs from the majority, stop it, remove its "
          "version-2 directories, and start it again");
    }
  }
  return problems;
}

}  // namespace conclave::ensemble
