// A process in a group, on the loop: it finds the group, takes part, and begins again when it was left out. What it
// does then is in src/group; this carries it out, over the network and the file of a cell.
// docs/internals/protocols/groups.md explains the protocol.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/alive.h"
#include "base/result.h"
#include "client/chubby/lock_service.h"
#include "client/group/admission.h"
#include "client/group/broadcast.h"
#include "client/group/cell_file.h"
#include "client/group/feeding.h"
#include "client/group/joining.h"
#include "client/group/links.h"
#include "client/group/listening.h"
#include "client/group/member_lock.h"
#include "client/group/program.h"
#include "client/group/state/transfer.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "env/network.h"
#include "group/member.h"
#include "group/watch.h"

namespace conclave::group {

class Participant final : Links::Events {
 public:
  struct World {
    chubby::LockService& service;
    env::Network& network;
    env::Executor& executor;
    const env::Clock& clock;
    env::Entropy& entropy;
    env::Multicast* multicast = nullptr;  // null: there is none
  };
  struct Settings {
    std::string path;  // of the group's file
    std::string name;  // of the process
    env::Address address;
    Timing timing = {};
    bool listens = false;  // it follows the order, and takes no part
    // At which all that listen hear the head at once.
    std::optional<env::Address> multicast = {};
    uint64_t machine = 0;  // os::network_namespace_id(); 0: unknown
    // With so many bytes in the program's backlog a member is full: it accepts no more messages.
    size_t backlog_max = size_t{64} << 20;
    feed::Options feed = {};  // `datagrams` follows from `multicast`
  };
  // All that `world` names outlives it, and so does the program.
  Participant(const World& world, Settings settings, Program& program);
  ~Participant() override;

  // Listens, and begins. Errors: it cannot listen at this address. REQUIRES: once, before all others.
  Result<> begin();
  // At which it is reached.
  const std::string& address() const { return self_.address; }

  // Null while it is no member.
  const Member* member() const { return member_ ? &*member_ : nullptr; }

  // --- from the program
  // Its number. turn() sends it. REQUIRES: it is a member.
  uint64_t multicast(Order order, Blob content) { return member_->multicast(order, std::move(content)); }
  // `life`: the one in which the state came. A later one has another state.
  void loaded(MemberId life) {
    if (joining_ && life == self_.id) joining_->loaded();
  }
  void saved(MemberId newcomer, std::deque<Blob> parts);
  // on_out() follows.
  void leave();
  // The end of a turn: what has come of the events since the last one. By itself it comes at the end of each in which
  // something arrived. REQUIRES: not in a call of the program.
  void turn();

 private:
  void begin_life();
  void pause_if_flapping();
  feed::Options feed_options() const;
  void become_member(const View& view);
  void turn_of_member();
  void reach_members();
  void end_life(uint64_t counted);
  void turn_soon();
  void turn_at(Instant when);
  void say(const std::string& why, bool hopeless = false);
  void say_as_member();

  void on_trouble(const std::string& why, bool hopeless);
  void on_checked(const Identity& newcomer, bool reachable);
  void on_told(MemberId from, Message message);
  void on_file(const View& there);
  void on_message(MemberId from, Message message) override;
  void on_connected(MemberId to) override;
  void on_disconnected(MemberId to) override;
  void on_left(MemberId from) override;
  void on_gone(MemberId who, std::optional<MemberId> successor) override;
  void on_key_missing() override { file_.read(); }

  const World world_;
  const Settings settings_;
  Program& program_;
  Links links_;
  CellFile file_;
  MemberLock lock_;
  Transfer transfer_;
  std::unique_ptr<Broadcast> broadcast_;

  const uint64_t machine_;
  Identity self_;
  View newest_;  // the newest view that this life has seen in the file
  Joining::Past past_ = Joining::Past::none;
  Instant member_since_;
  std::set<MemberId> not_heard_;  // members of its first view that have not connected to it
  int short_lives_ = 0;           // in a row: it was expelled before all of them had
  // One of the three, until it has left.
  std::optional<Listening> listening_;
  std::optional<Joining> joining_;
  std::optional<Member> member_;
  std::optional<Watch> watch_;          // with member_
  std::optional<Feeding> feeding_;      // likewise
  std::optional<Admission> admission_;  // likewise
  std::optional<MemberId> blocker_;     // that was reported last
  uint64_t reached_ = 0;                // the view whose members the links are for
  bool leaves_ = false;
  std::string waiting_;  // why, as was said last
  bool turn_is_due_ = false;
  env::TimerId timer_ = 0;
  Instant timer_at_;
  Alive alive_;
};

}  // namespace conclave::group
