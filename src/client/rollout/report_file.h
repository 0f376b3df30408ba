// A follower's ephemeral file in the directory of reports, kept equal to its latest report. A follower that may not
// write there says so and works without it. Loop thread only.
#pragma once

#include <functional>
#include <string>

#include "base/alive.h"
#include "client/rollout/context.h"
#include "client/rollout/core/report.h"

namespace conclave::rollout {

class ReportFile {
 public:
  ReportFile(Context& context, std::string releases, const std::string& machine);

  // Writes the report if it has changed, and retries until that succeeds.
  void publish(const Report& report);
  // Creates the file again. The owner calls it when the session has expired.
  void reopen();
  // Deletes the file, and publishes no more reports. Otherwise a new master would keep the file for a minute.
  void withdraw(std::function<void()> done);

 private:
  void flush();
  void open_directory();
  void open_file();
  void retry(const chubby::CallError& error);

  Context& context_;
  const std::string releases_;
  const std::string path_;
  chubby::HandleId file_;
  std::string wanted_;
  std::string written_;
  bool busy_ = false;  // a call is in flight, or a retry is scheduled
  bool withdrawn_ = false;
  Alive alive_;
};

}  // namespace conclave::rollout
