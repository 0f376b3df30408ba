// The lock service over several cells, as one (CH-92; docs/operate/cells.md). A name with "/ls/<cell>/" is in that
// cell, any other in the first, the home cell; the children of a spread directory are each in the cell that their name
// hashes to. Loop thread only; runs on env/ alone.
//
// It keeps the invariants of client.h, and:
//   X1  A change takes effect after all earlier calls of the program, whichever cells they went to (line.h). If one
//       fails because there was no session, none that was waiting behind it is made.
//   X2  The sessions with the cells, each opened by the first call that needs it, are one session for the program. It
//       is in jeopardy while one of them is. When one expires the others are ended, each after the longest lock-delay
//       of the locks that it holds.
//   X3  A child of a spread directory is only ever made in the cell that the directory's marker assigns to it.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/alive.h"
#include "client/chubby/cells/line.h"
#include "client/chubby/cells/name_space.h"
#include "client/chubby/client.h"
#include "client/chubby/session/timer.h"

namespace conclave::chubby {

struct CellReplicas {
  std::string name;
  std::vector<env::Address> replicas;
};

class Cells final : public LockService {
 public:
  // Makes the client of one cell; again for each new session.
  using Connect = std::function<std::unique_ptr<LockService>(size_t cell)>;

  // `options` hold for each cell, except `replicas`, `cell` and `members`. REQUIRES: at least one cell; no name twice.
  Cells(const env::Clock& clock, env::Executor& executor, env::Network& network, env::Entropy& entropy,
        const std::vector<CellReplicas>& cells, const Options& options);
  // Over any services, for tests.
  Cells(env::Executor& executor, env::Entropy& entropy, std::vector<std::string> names, Connect connect);
  ~Cells() override;
  Cells(const Cells&) = delete;
  Cells& operator=(const Cells&) = delete;

  void on_session(std::function<void(SessionEvent)> listener) override { listener_ = std::move(listener); }
  SessionState session_state() const override;
  void restart() override;
  // As Client::end, after the calls made so far.
  void end(Duration patience, Task done);

  HandleId root() const override { return HandleId(1); }
  CallId open(std::string_view name, OpenOptions options, Completion<Opened> done) override;
  CallId open(HandleId parent, std::string_view name, OpenOptions options, Completion<Opened> done) override;
  void close(HandleId handle, Completion<void> done) override;
  void poison(HandleId handle) override;

  CallId get_contents(HandleId handle, Completion<Contents> done) override;
  CallId get_stat(HandleId handle, Completion<Stat> done) override;
  CallId read_directory(HandleId handle, Completion<Directory> done) override;
  CallId set_contents(HandleId handle, BytesView contents, std::optional<uint64_t> generation,
                      Completion<Stat> done) override;
  CallId set_acl(HandleId handle, const AclNames& acl, std::optional<uint64_t> generation,
                 Completion<Stat> done) override;
  CallId remove(HandleId handle, Completion<void> done) override;

  CallId acquire(HandleId handle, LockMode mode, Completion<Acquired> done) override;
  CallId try_acquire(HandleId handle, LockMode mode, Completion<Acquired> done) override;
  CallId acquire_or_give_way(HandleId handle, LockMode mode, Completion<Acquired> done) override;
  CallId release(HandleId handle, Completion<void> done) override;
  // A sequencer has the name by which programs know the lock: "/jobs/7" in a spread directory, "/ls/b/leader" in
  // another cell than the home cell.
  Outcome<std::string> get_sequencer(HandleId handle) const override;
  void set_sequencer(HandleId handle, std::string_view sequencer) override;
  CallId check_sequencer(std::string_view sequencer, Completion<bool> done) override;
  // Of the home cell only: recovery knows a promise by the name of the one cell that has it.
  CallId prepare(std::string_view name, std::vector<Change> changes, Completion<void> done) override;
  CallId decide(std::string_view name, bool commit, Completion<void> done) override;
  CallId list_promises(Completion<std::vector<PromiseInfo>> done) override;
  bool cancel(CallId call) override;

  // Makes a directory that is spread over all cells of the list, and the directories above it; or completes one that
  // was begun. The result has the cells in which its part was made by this call.
  CallId spread(std::string_view name, Completion<std::vector<std::string>> done);
  // The name under which a client of one cell finds the node: "/ls/b/.spread/4f0c9a1b22d3e5f6/7".
  CallId locate(std::string_view name, Completion<std::string> done);

  const std::string& home() const { return names_.front(); }
  // For messages: the client of a cell that does not answer, else that of the home cell. REQUIRES: not made for tests.
  Client& slowest();
  // For operators. REQUIRES: the same; the list has this cell.
  Client& client_of(std::string_view cell);
  // Returns the client whose lease ends first. REQUIRES: not made for tests.
  Client& first_to_expire();

 private:
  // One session with each cell.
  struct Sessions {
    std::vector<std::unique_ptr<LockService>> services;
    NameSpace names;
  };
  struct Handle {
    std::shared_ptr<const SpreadNode> node;  // null: its session is over
    Mode mode;
    uint32_t lock_delay_ms = 0;
    EventFunction on_event;
    std::string sequencer = {};
    bool poisoned = false;
    bool invalid = false;
  };
  // What a call that has started works with.
  struct Use {
    NameSpace& names;
    TurnPtr turn;
    std::shared_ptr<const SpreadNode> node;  // of its handle, if it has one

    LockService& service() const { return names.at(node->cell); }
    HandleId handle() const { return node->opened.handle; }
    void step(CallId id) const { turn->at(service(), id); }
  };
  template <class T>
  using Body = std::move_only_function<void(const Use&, Completion<T>)>;
  // Takes back what succeeded after it was given up.
  template <class T>
  using Undo = std::move_only_function<void(const Use&, const Outcome<T>&)>;
  struct Route {
    Line::Kind kind = Line::Kind::read;
    std::optional<HandleId> handle = {};
    bool several = false;  // it may go to other cells than that of its handle, or the home cell
  };

  template <class T>
  CallId call(Route route, Completion<T> done, Body<T> body, Undo<T> undo = nullptr);
  template <class T>
  CallId refuse(Completion<T> done, CallError why);
  Outcome<const Handle*> look_up(HandleId handle) const;
  bool is_spread(HandleId handle) const;
  CallId open_node(Route route, OpenOptions options, Completion<Opened> done,
                   std::move_only_function<void(const Use&, OpenOptions, Completion<SpreadNode>)> open);
  using Acquire = CallId (LockService::*)(HandleId, LockMode, Completion<Acquired>);
  CallId lock(HandleId handle, LockMode mode, Line::Kind kind, Acquire ask, Completion<Acquired> done);
  static void check(const Use& use, const std::string& sequencer, Completion<bool> done);

  // --- the session; cells_session.cc
  void begin_sessions();
  void review();
  // Fails all calls and handles, and ends the sessions with the cells. `expired`: one of them has.
  void retire(bool expired, Duration patience, Task done);
  void later(Task task);

  env::Executor& executor_;
  env::Entropy& entropy_;
  const std::vector<std::string> names_;
  const Connect connect_;
  std::list<Sessions> sessions_;  // the last is the present one; former ones until they have ended
  std::map<HandleId, Handle> handles_;
  uint64_t last_handle_ = 1;
  uint64_t last_call_ = 0;
  std::optional<CallError> expiry_;  // until restart()
  bool in_jeopardy_ = false;         // as the program was told
  std::function<void(SessionEvent)> listener_;
  Timer review_timer_;
  Line line_;  // after the sessions: their calls end when it is gone
  Alive alive_;
};

}  // namespace conclave::chubby
