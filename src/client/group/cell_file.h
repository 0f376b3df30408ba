// The file of a group in a cell (group/record.h): reads it, and writes views over older ones. While the cell is away it
// asks again and again. Loop thread only.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/alive.h"
#include "client/chubby/lock_service.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "group/view.h"

namespace conclave::group {

class CellFile {
 public:
  struct Listener {
    // The view that is there, after each read() and write(), when another process has written one, and when the cell
    // may have been restored from a backup. Number 0: there is no file.
    std::function<void(const View& there)> on_view;
    // Why there is no answer yet, for a person. `hopeless`: and asking again will not change that.
    std::function<void(const std::string& why, bool hopeless)> on_trouble;
  };
  // REQUIRES: all of them outlive *this. Neither listener may destroy it.
  CellFile(chubby::LockService& service, env::Executor& executor, env::Entropy& entropy, std::string path,
           Listener listener);
  ~CellFile();
  CellFile(const CellFile&) = delete;
  CellFile& operator=(const CellFile&) = delete;

  void read();
  // Writes it, with a new key if it has none, unless a view of its number or a higher one is there. Takes the place of
  // one that waits to be written.
  void write(View view);
  // Neither is of interest any more; a write under way may still take effect.
  void forget();
  // In on_view(): whether read() was called after this answer was requested. Then another answer follows.
  bool reads_again() const { return again_; }

 private:
  chubby::OpenOptions options();
  void begin();
  void answer(const View& there);
  void open();
  void create();
  void look();
  void put();
  void on_failure(const chubby::CallError& why);

  chubby::LockService& service_;
  env::Executor& executor_;
  env::Entropy& entropy_;
  const std::string path_;
  const Listener listener_;

  chubby::HandleId handle_;  // 0: not open
  std::optional<View> proposal_;
  bool wanted_ = false;  // an answer
  bool busy_ = false;    // a call is under way, or the next attempt waits
  bool again_ = false;   // read() was called while it was busy
  env::TimerId timer_ = 0;
  std::optional<View> there_;  // as it was read or written last, and
  uint64_t generation_ = 0;
  Alive alive_;
};

}  // namespace conclave::group
