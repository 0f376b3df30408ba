#include "services/mirror/core/mirror.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "state/tree/path.h"

namespace conclave::mirror {
namespace {

constexpr Duration kTick = Duration::seconds(1);
// Of a request around its operations and the record, and what the numbers in the record may grow by.
constexpr size_t kRequestBytes = 128;

std::string names_of(const std::vector<env::Address>& servers) {
  std::string names;
  for (const env::Address& server : servers) names += (names.empty() ? "" : ",") + env::to_string(server);
  return names;
}

}  // namespace

Mirror::Mirror(const World& world, Options options, std::function<void(Error)> on_failure)
    : world_(world),
      options_(std::move(options)),
      source_name_(names_of(options_.source.servers)),
      on_failure_(std::move(on_failure)),
      target_(world, options_,
              {.on_idle = [this] { advance(); },
               .on_gap =
                   [this] {
                     backlog_ = {};
                     stop_following();
                   },
               .on_standby =
                   [this] {
                     if (!stopped_) source_.reset();
                   },
               .on_failure = [this](Error error) { fail(std::move(error)); }}),
      scanner_(world.executor, "mirror comparison", [this](Budget& budget) { return scan(budget); }) {
  timer_ = world_.executor.schedule(kTick, [this] { tick(); });
}

Mirror::~Mirror() {
  world_.executor.cancel(timer_);
}

void Mirror::stop(Task done) {
  stopped_ = true;
  world_.executor.cancel(timer_);
  if (source_ == nullptr) return target_.close(std::move(done));
  source_->close([this, done = std::move(done)]() mutable { target_.close(std::move(done)); });
}

void Mirror::fail(Error error) {
  if (!std::exchange(stopped_, true)) on_failure_(std::move(error));
}

// A comparison that has failed is repeated no more than once a second, and only with another state.
void Mirror::tick() {
  if (stopped_) return;
  timer_ = world_.executor.schedule(kTick, [this] { tick(); });
  target_.tick();
  if (source_ != nullptr) source_->tick();
  may_compare_ |= source_changed_;
  advance();
}

void Mirror::advance() {
  if (stopped_ || !target_.idle()) return;
  if (source_ == nullptr) {
    source_ =
        std::make_unique<Source>(world_, options_,
                                 Source::Listener{.on_state = [this](Changed changed) { on_state(std::move(changed)); },
                                                  .on_gap = [this] { stop_following(); },
                                                  .on_failure = [this](Error error) { fail(std::move(error)); }});
  }
  if (!backlog_.empty()) {
    Backlog::State state = backlog_.take();
    return write(std::move(state.changes), state.zxid, /*always=*/false);
  }
  if (!scan_ && !following_ && source_->exact() && (may_compare_ || target_.has_acceptance())) compare();
  const bool is_comparing = scan_ && !following_;
  if (!stopped_ && target_.idle() && !is_comparing) note_trouble();
}

void Mirror::on_state(Changed changed) {
  source_changed_ |= !changed.empty();
  if (following_ && !changed.empty()) {
    const auto top = source_->nodes().find(options_.path);
    if (subtree::is_lasting(source_->nodes(), options_.path) &&
        top->second.created == position_.origins.front().created) {
      source_->pause();
      scan_.emplace(*copier_, source_->nodes(), std::move(changed));
      return scanner_.run_now();
    }
    stop_following();  // the comparison says why
  }
  advance();
}

void Mirror::stop_following() {
  end_scan();
  following_ = false;
  may_compare_ = true;
  trouble_ = {};
}

void Mirror::compare() {
  may_compare_ = source_changed_ = false;
  copier_.emplace(Copier{.options = options_, .writers = target_.writers(), .groups = &source_->groups()});
  if (!subtree::is_lasting(source_->nodes(), options_.path)) {
    target_.take_acceptance();
    trouble_ = Trouble::waiting(fmt::format("the source node {} does not exist or is ephemeral", options_.path));
    if (!CONCLAVE_PLANT(mirror_trusts_an_empty_read)) return;
    room_ = options_.request_bytes_max;
    Changes nothing_left;
    for (const auto& [path, node] : target_.nodes()) {
      if (state::within(path, options_.into)) nothing_left.emplace(path, std::nullopt);
    }
    return write(std::move(nothing_left), source_->zxid(), /*always=*/false);
  }
  position_ = source_->position();
  position_.source = source_name_;
  if (const Origin* origin = ring_through(position_.origins, options_.into, target_.nodes())) {
    return fail({.message = fmt::format(
                     "mirror cycle: source node {} {} target node {}, so the mirror would overwrite its own source",
                     options_.path, origin == position_.origins.data() ? "is" : "is a copy of", origin->path)});
  }
  // Until the last transaction of a change, the record that is written is the former one.
  const size_t beside = kRequestBytes + record_path(options_.into).size() + source_name_.size() +
                        std::max(padded_text(position_).size(), padded_text(target_.record()).size());
  room_ = options_.request_bytes_max - std::min(options_.request_bytes_max, beside);
  copier_->room = room_;
  source_->pause();
  scan_.emplace(*copier_, source_->nodes(), target_.nodes());
  scanner_.wake();
}

env::Progress Mirror::scan(Budget& budget) {
  if (stopped_ || !scan_) return env::Progress::done;
  if (!scan_->run(budget)) return env::Progress::more;
  Result<Changes>& changes = scan_->result();
  if (following_ && changes) {
    backlog_.add(*std::move(changes), source_->zxid(), room_);
  } else if (following_) {
    stop_following();  // the comparison says why
  } else if (changes) {
    if (!brake_) {
      brake_.emplace(Comparison{.options = options_,
                                .source = source_->nodes(),
                                .target = target_.nodes(),
                                .shown = target_.record(),
                                .found = position_,
                                .differences = *changes});
    }
    if (!brake_->run(budget)) return env::Progress::more;
    on_compared();
  } else {
    target_.take_acceptance();
    trouble_ = Trouble::waiting(changes.error().message);
  }
  end_scan();
  advance();
  return env::Progress::done;
}

void Mirror::on_compared() {
  Changes& differences = *scan_->result();
  trouble_ = brake_->reason_to_hold();
  if (target_.take_acceptance() && target_.record().trouble.kind == Trouble::Kind::held) {
    log::info("mirror", "an operator accepted the pending changes; the mirror resumes",
              {{"reason", std::exchange(trouble_, {}).reason}});
  }
  if (trouble_.kind != Trouble::Kind::none) return;
  if (!target_.record().origins.empty() && CONCLAVE_PLANT(mirror_forgets_what_it_missed)) differences.clear();
  log::info("mirror", "following the source",
            {{"nodes", source_->nodes().size()},
             {"differences", differences.size()},
             {"zxid", fmt::format("{:#x}", position_.zxid.value)}});
  if (!scan_->hidden_reader().empty()) {
    log::warning("mirror",
                 "cannot copy `digest` ACL entries, so the users in those entries cannot read the mirrored node: grant "
                 "admin permission on the source node to the user given with --from-auth",
                 {{"first_node", scan_->hidden_reader()}});
  }
  following_ = true;
  write(std::move(differences), position_.zxid, /*always=*/true);
}

void Mirror::end_scan() {
  if (!scan_) return;
  brake_.reset();
  scan_.reset();
  source_->resume();
}

void Mirror::write(Changes changes, Zxid zxid, bool always) {
  Record record = position_;
  record.zxid = zxid;
  record.written_ms = world_.clock.wall_ms();
  target_.write(std::move(changes), std::move(record), room_, always);
}

// While the source is being read again, the record keeps the last reason.
void Mirror::note_trouble() {
  const Trouble& trouble = source_->trouble().kind != Trouble::Kind::none ? source_->trouble() : trouble_;
  const Trouble& noted = target_.record().trouble;
  if (trouble == noted || (trouble.kind == Trouble::Kind::none && !following_)) return;
  if (trouble.kind == Trouble::Kind::waiting)
    log::warning("mirror", "mirroring is blocked and will be retried", {{"reason", trouble.reason}});
  if (trouble.kind == Trouble::Kind::held && noted.kind != Trouble::Kind::held) {
    log::warning("mirror", "the mirror is paused until an operator runs `conclave mirror accept`",
                 {{"reason", trouble.reason}});
  }
  Record record = target_.record();
  record.source = source_name_;
  record.trouble = trouble;
  target_.write({}, std::move(record), room_, /*always=*/true);
}

}  // namespace conclave::mirror
