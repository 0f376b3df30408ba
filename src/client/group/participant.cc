#include "client/group/participant.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <variant>
#include <vector>

#include "base/log.h"
#include "env/address.h"
#include "group/machine.h"

namespace conclave::group {
namespace {

constexpr Duration kShortLife = Duration::seconds(5);  // as a member
constexpr int kPauseDoublingsMax = 3;

}  // namespace

Participant::Participant(const World& world, Settings settings, Program& program)
    : world_(world),
      settings_(std::move(settings)),
      program_(program),
      links_(world.network, world.executor, world.clock, *this),
      file_(world.service, world.executor, world.entropy, settings_.path,
            {.on_view = [this](const View& there) { on_file(there); },
             .on_trouble = [this](const std::string& why, bool hopeless) { on_trouble(why, hopeless); }}),
      lock_(world.service, world.executor, settings_.path),
      transfer_(world.executor, links_),
      machine_(settings_.machine != 0 ? settings_.machine : world.entropy.u64()) {}

Participant::~Participant() {
  world_.executor.cancel(timer_);
}

Result<> Participant::begin() {
  if (env::is_every_address(settings_.address.host)) {
    return fail(ErrorKind::invalid_argument,
                "other members cannot reach this process at " + to_string(settings_.address) +
                    ": give a specific address of this machine instead of a wildcard address");
  }
  const auto address = links_.listen(settings_.address);
  if (!address) return std::unexpected(address.error());
  self_ = {.id = {}, .name = settings_.name, .address = to_string(*address)};
  if (settings_.multicast && world_.multicast != nullptr) {
    auto broadcast = Broadcast::join(*world_.multicast, *settings_.multicast, address->host, links_,
                                     [this](MemberId from, Message message) { on_told(from, std::move(message)); });
    if (!broadcast) return std::unexpected(broadcast.error());
    broadcast_ = *std::move(broadcast);
  }
  begin_life();
  return {};
}

// --- lives

feed::Options Participant::feed_options() const {
  feed::Options options = settings_.feed;
  options.datagrams = broadcast_ != nullptr;
  return options;
}

void Participant::begin_life() {
  if (joining_ && joining_->has_state() && past_ == Joining::Past::none) past_ = Joining::Past::loaded;
  newest_ = {};
  self_.id = make_member_id(machine_, world_.entropy.u64());
  links_.begin(self_, world_.entropy.bytes(wire::seal::kNonceBytes));
  Context context{.executor = world_.executor,
                  .clock = world_.clock,
                  .entropy = world_.entropy,
                  .links = links_,
                  .file = file_,
                  .program = program_,
                  .timeout = settings_.timing.silence * 2,
                  .backlog_max = settings_.backlog_max,
                  .report = [this](const std::string& why, bool hopeless) { say(why, hopeless); }};
  if (settings_.listens) {
    listening_.emplace(self_, std::move(context), feed_options(), transfer_, broadcast_.get());
  } else {
    joining_.emplace(self_, past_, std::move(context), lock_);
  }
  program_.on_life(self_.id);
  file_.read();
}

// Each attempt costs the group a state and two views. The member that admits it checks only its own connection.
void Participant::pause_if_flapping() {
  const bool was_unreachable = !not_heard_.empty() && world_.clock.now() - member_since_ < kShortLife;
  short_lives_ = was_unreachable ? short_lives_ + 1 : 0;
  if (short_lives_ < 2) return;
  joining_->pause(Duration::seconds(int64_t{1} << std::min(short_lives_ - 2, kPauseDoublingsMax)),
                  fmt::format("this process was expelled {} times before all members had connected to it. Check that "
                              "every member can reach it at {}",
                              short_lives_, self_.address));
}

void Participant::become_member(const View& view) {
  joining_.reset();
  past_ = Joining::Past::member;
  member_since_ = world_.clock.now();
  member_.emplace(self_.id, view);
  watch_.emplace(settings_.timing);
  feeding_.emplace(*member_, feed_options(), links_, transfer_, broadcast_.get());
  admission_.emplace(world_.network, settings_.timing.silence * 3 / 2,
                     [this](const Identity& newcomer, bool reachable) { on_checked(newcomer, reachable); });
  lock_.hold([this] { file_.read(); });
  not_heard_.clear();
  for (const Listed& listed : view.members) {
    if (listed.who.id != self_.id) not_heard_.insert(listed.who.id);
    if (links_.reaches(listed.who.id)) member_->connected(listed.who.id);
  }
  reach_members();
  if (leaves_) member_->leave();
  say({});
  log::info("group", "joined the group",
            {{"group", settings_.path}, {"view", view.number}, {"members", view.members.size()}});
  program_.on_member();
  turn_soon();
}

void Participant::end_life(uint64_t counted) {
  admission_.reset();
  feeding_.reset();
  blocker_.reset();
  lock_.release();
  member_.reset();
  joining_.reset();
  listening_.reset();
  file_.forget();
  transfer_.clear();
  program_.on_out(counted);
  if (!leaves_) {
    log::warning("group", "this process was expelled from the group and is rejoining", {{"group", settings_.path}});
    begin_life();
    return pause_if_flapping();
  }
  links_.end();
}

void Participant::leave() {
  if (std::exchange(leaves_, true)) return;
  if (member_) {
    member_->leave();
    turn_soon();
  } else if (listening_ || (joining_ && !joining_->begins_group())) {
    end_life(0);
  }
}

void Participant::saved(MemberId newcomer, std::deque<Blob> parts) {
  if (!transfer_.answered(newcomer)) return;
  if (feeding_ && feeding_->saved(newcomer, &parts)) return turn_soon();
  transfer_.add(newcomer, std::move(parts));
}

void Participant::say(const std::string& why, bool hopeless) {
  if (why == waiting_) return;
  waiting_ = why;
  if (!why.empty()) log::warning("group", "waits", {{"group", settings_.path}, {"why", why}});
  program_.on_waiting(why, hopeless);
}

void Participant::say_as_member() {
  const auto place = blocker_ ? member_->view().place(*blocker_) : std::nullopt;
  if (!place) return say({});
  const Identity& who = member_->view().members[*place].who;
  say(
      fmt::format("the group member at {} ({}) is too far behind in handling messages, or hangs. The member is not "
                  "expelled, because fewer than {} members would remain: end that process, or start another member",
                  who.address, who.name, settings_.timing.members_min));
}

// --- turns

void Participant::turn_soon() {
  if (std::exchange(turn_is_due_, true)) return;
  world_.executor.post(alive_.guard([this] {
    if (turn_is_due_) turn();
  }));
}

void Participant::turn_at(Instant when) {
  if (timer_ != 0 && timer_at_ <= when) return;
  world_.executor.cancel(timer_);
  timer_at_ = when;
  timer_ = world_.executor.schedule(when - world_.clock.now(), [this] {
    timer_ = 0;
    turn();
  });
}

void Participant::turn() {
  turn_is_due_ = false;
  if (joining_) {
    joining_->settle();
    if (joining_->lost()) return begin_life();
    if (joining_->joined()) become_member(View(*joining_->joined()));
  } else if (member_) {
    turn_of_member();
  } else if (listening_) {
    turn_at(listening_->settle());
  }
}

void Participant::turn_of_member() {
  member_->take_more(program_.backlog() < settings_.backlog_max);
  const Instant next = watch_->tick(*member_, world_.clock.now());
  Output output = member_->take_output();
  for (const Envelope& envelope : output.send) {
    if (std::holds_alternative<Passed>(envelope.message)) {
      links_.feed(envelope.to, envelope.message);
    } else {
      links_.send(envelope.to, envelope.message);
    }
  }
  const Instant next_feed = feeding_->settle(world_.clock.now(), &output.deliver);
  for (const Delivery& delivery : output.deliver) {
    if (const auto* save = std::get_if<Save>(&delivery)) transfer_.expect(save->newcomer);
  }
  if (!output.deliver.empty()) program_.on_deliveries(std::move(output.deliver));
  if (output.propose) file_.write(*std::move(output.propose));
  if (output.read) file_.read();
  if (output.out) return end_life(*output.out);
  if (member_->view().number != reached_) reach_members();
  if (std::exchange(blocker_, watch_->blocker()) != watch_->blocker()) say_as_member();
  program_.on_turn(*member_);
  turn_at(std::min(next, next_feed));
}

void Participant::reach_members() {
  reached_ = member_->view().number;
  std::vector<Identity> members;
  for (const Listed& listed : member_->view().members) members.push_back(listed.who);
  links_.add_key(member_->view());
  links_.reach(members);
}

// --- events

// The file reports again after each attempt.
void Participant::on_trouble(const std::string& why, bool hopeless) {
  const bool goes_on = (member_ && !member_->change_is_due()) || (listening_ && listening_->has_parent());
  if (!goes_on) say(why, hopeless);
}

void Participant::on_checked(const Identity& newcomer, bool reachable) {
  if (!reachable) {
    log::warning("group", "refused a process that asked to join the group: cannot connect to its address",
                 {{"group", settings_.path}, {"name", newcomer.name}, {"address", newcomer.address}});
    return links_.send(newcomer.id, Full{});
  }
  member_->receive(newcomer.id, Follow{newcomer});
  turn_soon();
}

void Participant::on_told(MemberId from, Message message) {
  if (from == self_.id) return;
  if (feeding_) feeding_->hear(world_.clock.now(), message);
  if (listening_) listening_->hear(from, std::move(message));
  turn_soon();
}

void Participant::on_file(const View& there) {
  // After the file was removed or restored, view numbers repeat with other keys. A new life forgets the old ones.
  const bool is_older = there.number < newest_.number;
  const bool is_other = there.number == newest_.number && there.key != newest_.key;
  if ((joining_ || listening_) && (is_older || is_other)) {
    if (is_older && listening_ && listening_->has_parent()) return;  // a member that runs writes its view again
    transfer_.clear();
    return begin_life();
  }
  if (!is_older) newest_ = there;

  if (member_) {
    say_as_member();
    member_->in_file(there);
    // The cell was made from a backup: it gets the view that it has forgotten.
    const View& view = member_->view();
    if (there.number < view.number && !view.key.empty()) file_.write(view);
  } else if (joining_) {
    joining_->on_file(there);
  } else if (listening_) {
    listening_->on_file(there);
  }
  // Last: messages that wait for the key may tell of this view without it.
  if (there.number != 0) links_.add_key(there, !file_.reads_again());
  turn_soon();
}

void Participant::on_message(MemberId from, Message message) {
  if (joining_) {
    joining_->on_message(from, std::move(message));
    // What follows in this turn is for a member.
    if (joining_->joined()) become_member(View(*joining_->joined()));
  } else if (listening_) {
    listening_->on_message(from, std::move(message));
  } else if (member_) {
    watch_->heard(from, world_.clock.now());
    if (std::holds_alternative<Batch>(message)) not_heard_.erase(from);
    if (const auto* listen = std::get_if<Listen>(&message)) {
      feeding_->receive(from, *listen);
    } else if (const auto* complaint = std::get_if<Complaint>(&message)) {
      feeding_->receive(from, *complaint);
    } else if (const auto* follow = std::get_if<Follow>(&message)) {
      admission_->check(follow->who);
    } else {
      member_->receive(from, std::move(message));
    }
  }
  turn_soon();
}

void Participant::on_connected(MemberId to) {
  if (listening_) listening_->on_connected(to);
  if (joining_) joining_->on_connected(to);
  if (member_) member_->connected(to);
  turn_soon();
}

void Participant::on_disconnected(MemberId to) {
  if (listening_) listening_->on_disconnected(to);
  if (joining_) joining_->on_disconnected(to);
  if (member_) member_->disconnected(to);
  turn_soon();
}

// A newcomer that followed it, or a listener, if it is one.
void Participant::on_left(MemberId from) {
  transfer_.remove(from);
  if (listening_) listening_->on_left(from);
  if (feeding_) feeding_->left(from);
  if (admission_) admission_->cancel(from);
  if (member_ && !member_->view().place(from)) member_->disconnected(from);
  turn_soon();
}

void Participant::on_gone(MemberId who, std::optional<MemberId> successor) {
  if (listening_) listening_->on_gone(who);
  if (joining_) joining_->on_gone(who, successor);
  if (watch_) watch_->refused(who);
  turn_soon();
}

}  // namespace conclave::group
