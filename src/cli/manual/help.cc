#include "cli/manual/help.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <memory>
#include <sstream>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/printing/layout.h"
#include "base/printing/printable.h"
#include "cli/manual/describe.h"
#include "settings/spelling/near.h"

namespace conclave::cli {
namespace {

size_t screen_width() {
  winsize size{};
  const bool known = ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  return known ? std::max<size_t>(size.ws_col, kScreenWidth / 2) : kScreenWidth;
}

class WrappingFormatter final : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const override {
    return wrapped(CLI::Formatter::make_help(app, std::move(name), mode), screen_width());
  }

  std::string make_option(const CLI::Option* option, bool /*is_positional*/) const override {
    const OptionText text = describe(*option);
    const std::string value = shown_value(text);
    const std::string left = fmt::format("{}{}{}", fmt::join(text.names, ","), value.empty() ? "" : " ", value);
    std::ostringstream out;
    CLI::detail::format_help(out, left, text.help, column_width_);
    return out.str();
  }
};

// ": did you mean --servers?" for the first option that nothing takes.
std::string hint_on_options(const CLI::App* app) {
  const std::vector<std::string> left = app->remaining(/*recurse=*/true);
  const auto mistyped = std::ranges::find_if(left, [](const std::string& word) { return word.starts_with("--"); });
  if (mistyped == left.end()) return "";
  while (!app->get_subcommands().empty()) app = app->get_subcommands().front();
  std::vector<std::string> options;
  for (const CLI::Option* option : app->get_options()) {
    for (const std::string& name : option->get_lnames()) options.push_back("--" + name);
  }
  return settings::hint_on_name(*mistyped, std::vector<std::string_view>(options.begin(), options.end()));
}

std::string failure_text(const CLI::App* app, const CLI::Error& error) {
  std::string path = app->get_name();
  for (const CLI::App* at = app; !at->get_subcommands().empty();) {
    at = at->get_subcommands().front();
    path += " " + at->get_name();
  }
  return fmt::format("{0}: {1}{2}\nRun {0} --help for more.\n", path, printable_lines(error.what()),
                     printable(hint_on_options(app)));
}

}  // namespace

void prepare_help(CLI::App& app) {
  app.formatter(std::make_shared<WrappingFormatter>());
  app.failure_message(failure_text);
}

}  // namespace conclave::cli
