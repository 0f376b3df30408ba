// What the commands of a scenario act upon.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "sim/scenario/command.h"

namespace conclave::sim::scenario {

using Output = std::vector<std::string>;

// Lines that begin so tell of something that should not be. They are never left out, and a file that holds one fails.
inline constexpr std::string_view kFound = "FOUND ";
// What was waited for has not come.
inline constexpr std::string_view kNot = "NOT ";

class Stage {
 public:
  virtual ~Stage() = default;
  // Does what the command says and adds what a reader should see to `out`. Errors: the command means nothing here.
  virtual Result<> perform(Command& command, Output& out) = 0;
  // The scenario ends, or another stage begins. Errors: the script left something undone.
  virtual Result<> end() = 0;

  // Its own time, for the recording.
  virtual Instant now() const = 0;
  // Carries the command out when `time` has gone by since the stage was ready. Errors: it means nothing here.
  virtual Result<> at(Duration time, const std::string& command) = 0;
  // The first step of the story, or the first command if there is no story.
  virtual void begin_story() {}
  // A fault has made the rest of the script untrue, although every command may still be possible.
  virtual bool has_left_script() const { return false; }
  // Runs without the script until some time after the last `at`, and after now if `is_derailed`. Then it checks.
  virtual void go_on(bool is_derailed, Output& out) = 0;
  // What `$name` stands for in the story: "master". Empty: nothing.
  virtual std::string value(std::string_view name) const {
    static_cast<void>(name);
    return {};
  }
};

}  // namespace conclave::sim::scenario
