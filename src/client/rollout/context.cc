#include "client/rollout/context.h"

#include <utility>

namespace conclave::rollout {

void Context::problem(const std::string& subject, const std::string& text) {
  if (text.empty()) {
    problems_.erase(subject);
  } else if (std::exchange(problems_[subject], text) != text) {
    complain(text);
  }
}

std::string_view Context::problem_of(const std::string& subject) const {
  const auto found = problems_.find(subject);
  return found == problems_.end() ? std::string_view() : std::string_view(found->second);
}

void Context::outlive_sessions(std::function<void()> look) {
  service_.on_session([this, look = std::move(look)](chubby::SessionEvent event) {
    if (event == chubby::SessionEvent::safe) return problem("session", "");
    problem("session", event == chubby::SessionEvent::jeopardy
                           ? "the cell does not answer; continuing with the last known state"
                           : "the session has expired; opening a new one");
    if (event != chubby::SessionEvent::expired) return;
    executor().post([this, look] {
      service_.restart();
      look();
    });
  });
}

}  // namespace conclave::rollout
