#include "sim/scenario/interpreter.h"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <span>
#include <utility>

#include "base/codec/text.h"
#include "sim/scenario/cell_stage.h"
#include "sim/scenario/engine_stage.h"
#include "sim/scenario/protocols/stages.h"

namespace conclave::sim::scenario {
namespace {

std::unexpected<Error> at_line(size_t number, const Error& error) {
  return fail(error.kind, fmt::format("line {}: {}", number, error.message));
}

class Interpreter {
 public:
  Interpreter(Variant variant, bool has_steps) : variant_(variant), has_steps_(has_steps) {}

  Result<> perform(std::span<const Line> lines, Output& out) {
    for (size_t i = 0; i < lines.size() && !story_is_over_; ++i) {
      Command command(lines[i].words());
      if (command.line().starts_with('#')) continue;
      if (command.take("title") || command.take("say")) {
        tell_story(lines.subspan(i));
        continue;
      }
      if (!command.take("for")) {
        if (auto done = perform_one(command, out); !done) return at_line(lines[i].number, done.error());
        continue;
      }
      const size_t begin = i + 1;
      while (i < lines.size() && lines[i].words() != "end") ++i;
      if (i == lines.size()) return at_line(lines[begin - 1].number, Error{.message = "for without end"});
      if (auto done = repeat(command, lines[begin - 1].number, lines.subspan(begin, i - begin), out); !done)
        return done;
    }
    return {};
  }

  // Whoever watches a run may leave it unfinished.
  Result<> end() {
    if (stage_ && variant_.goes_on && (story_is_over_ || has_faults_)) {
      if (!story_is_over_) variant_.recording->story_ends(stage_->now(), "");
      Output said;
      stage_->go_on(story_is_over_, said);
      std::erase_if(said, [](const std::string& line) { return !line.starts_with(kFound); });
      record_findings(said);
      variant_.recording->end(stage_->now());
    }
    const auto ended = stage_ ? stage_->end() : Result<>();
    return variant_.recording == nullptr && !story_is_over_ ? ended : Result<>();
  }

 private:
  void tell_story(std::span<const Line> lines) {
    const bool is_title = lines.front().words().starts_with("title");
    is_story_ |= is_title;
    if (!is_title && stage_) stage_->begin_story();
    if (variant_.recording == nullptr) return;
    Told told = told_by(lines);
    if (is_title) {
      variant_.recording->set_title(std::move(told.title), std::move(told.text));
    } else if (stage_) {
      if (!variant_.recording->begun()) variant_.recording->begin(stage_->now());
      variant_.recording->say(stage_->now(), with_values(std::move(told.title)), with_values(std::move(told.text)));
    }
  }
  // $NAME becomes what the stage knows by that name.
  std::string with_values(std::string text) const {
    for (size_t at = text.find('$'); at != std::string::npos; at = text.find('$', at)) {
      const size_t end = std::min(text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", at + 1), text.size());
      const std::string value = stage_->value(std::string_view(text).substr(at + 1, end - at - 1));
      text.replace(at, end - at, value);
      at += value.size();
    }
    return text;
  }

  Result<> perform_one(Command& command, Output& out) {
    Output said;
    const bool quiet = command.take("quiet");
    if (auto done = dispatch(command, said); !done) return done;
    if (is_story_ && stage_ && stage_->has_left_script())
      end_story("The injected fault has changed what happens next.");
    record_findings(said);
    if (quiet)
      std::erase_if(said, [](const auto& line) { return !line.starts_with(kFound) && !line.starts_with(kNot); });
    std::ranges::move(said, std::back_inserter(out));
    return {};
  }

  // A story was written for what it waits for. If that does not come, after a fault by hand for instance, the rest of
  // it is not true.
  void record_findings(const Output& said) {
    for (const std::string& line : said) {
      const bool is_missed = line.starts_with(kNot);
      if (!is_missed && !line.starts_with(kFound)) continue;
      if (is_missed && is_story_ && variant_.goes_on) {
        end_story(fmt::format("Its next step did not happen (not {}).", line.substr(kNot.size())));
        continue;
      }
      story_is_over_ |= is_story_ && is_missed;
      if (variant_.recording == nullptr || !stage_) continue;
      variant_.recording->found(stage_->now(), is_missed ? fmt::format("not {}{}", line.substr(kNot.size()),
                                                                       is_story_ ? ": the story ends here" : "")
                                                         : line.substr(kFound.size()));
    }
  }

  void end_story(const std::string& why) {
    if (std::exchange(story_is_over_, true) || variant_.recording == nullptr || !stage_) return;
    variant_.recording->story_ends(stage_->now(), why + (variant_.goes_on ? " The simulation continues." : ""));
  }

  Result<> dispatch(Command& command, Output& out) {
    if (command.take("engines")) return name_engines(command);
    if (command.take("cell")) return begin(CellStage::make(command, variant_, out));
    if (command.take("engine")) return begin(EngineStage::make(command, variant_.recording));
    auto protocol = make_protocol_stage(command, {.more_seed = variant_.more_seed, .recording = variant_.recording});
    if (!protocol || *protocol) return begin(std::move(protocol));
    if (!stage_) return wrong("begin with \"cell\", \"engine\" or a protocol, as \"commit protocol=paxos\"");
    if (command.take("at")) return later(command);
    if (command.take("with-engine")) return later_with_engine(command);
    if (auto done = stage_->perform(command, out); !done) return done;
    return command.finished();
  }

  Result<> later(Command& command) {
    const auto time = parse_duration(command.word());
    if (!time) return std::unexpected(time.error());
    std::string_view rest = command.line();
    rest.remove_prefix(rest.find("at ") + 3);
    take_until(' ', &rest);
    if (rest.empty()) return wrong("at TIME COMMAND");
    command.drop_rest();
    has_faults_ = true;
    return stage_->at(*time, std::string(rest));
  }

  Result<> later_with_engine(Command& command) {
    const auto kind = consensus::parse_engine_kind(command.word());
    if (!kind) return std::unexpected(kind.error());
    if (!command.take("at")) return wrong("expected: with-engine NAME at TIME COMMAND");
    return *kind == variant_.engine ? later(command) : Result<>();
  }

  // Whoever runs the script has looked at it: is_for().
  Result<> name_engines(Command& command) {
    if (stage_) return wrong("engines: before anything else");
    if (!command.has_word()) return wrong("engines: which?");
    while (command.has_word()) {
      if (auto kind = consensus::parse_engine_kind(command.word()); !kind) return std::unexpected(kind.error());
    }
    return command.finished();
  }

  template <class S>
  Result<> begin(Result<std::unique_ptr<S>> stage) {
    if (!stage) return std::unexpected(stage.error());
    if (auto ended = end(); !ended) return ended;
    stage_ = *std::move(stage);
    has_faults_ = false;
    if (!has_steps_) stage_->begin_story();
    return {};
  }

  Result<> repeat(Command& command, size_t number, std::span<const Line> body, Output& out) {
    const std::string name = command.word();
    if (name.empty() || !command.take("in")) return at_line(number, Error{.message = "for NAME in NUMBERS"});
    const auto values = parse_numbers(command.word());
    if (!values) return at_line(number, values.error());
    if (auto finished = command.finished(); !finished) return at_line(number, finished.error());
    std::vector<std::pair<std::string, Output>> told;  // values, and what came of them
    for (const int64_t value : *values) {
      Output said;
      Interpreter inner(variant_, has_steps_);
      if (auto done = inner.perform(substituted(body, name, value), said); !done) return done;
      if (auto ended = inner.end(); !ended) return at_line(number, ended.error());
      const std::string text = std::to_string(value);
      if (told.empty() || told.back().second != said) {
        told.emplace_back(text, std::move(said));
      } else {
        std::string& values_text = told.back().first;
        values_text.resize(std::min(values_text.find(".."), values_text.size()));
        values_text.append("..").append(text);
      }
    }
    for (auto& [values_text, said] : told) {
      out.push_back(fmt::format("{} = {}:", name, values_text));
      for (const std::string& line : said) {
        out.push_back((line.starts_with(kFound) ? "" : "  ") + line);
      }
    }
    return {};
  }

  static std::vector<Line> substituted(std::span<const Line> body, const std::string& name, int64_t value) {
    std::vector<Line> lines(body.begin(), body.end());
    const std::string variable = "$" + name;
    for (Line& line : lines) {
      for (size_t at = line.text.find(variable); at != std::string::npos; at = line.text.find(variable, at)) {
        line.text.replace(at, variable.size(), std::to_string(value));
      }
    }
    return lines;
  }

  const Variant variant_;
  const bool has_steps_;  // the script has a `say`
  std::unique_ptr<Stage> stage_;
  bool has_faults_ = false;  // the stage has had an `at`
  bool is_story_ = false;    // it has a title
  bool story_is_over_ = false;
};

}  // namespace

Result<Script> run(const Script& script, Variant variant) {
  Script result = script;
  const auto has_say = [](const Step& step) {
    return std::ranges::any_of(step.commands, [](const Line& line) { return line.words().starts_with("say "); });
  };
  Interpreter interpreter(variant, std::ranges::any_of(script.steps, has_say));
  size_t last = 0;
  for (Step& step : result.steps) {
    step.output.clear();
    if (auto done = interpreter.perform(step.commands, step.output); !done) return std::unexpected(done.error());
    if (step.output.empty()) step.output.emplace_back("ok");
    last = step.commands.back().number;
  }
  if (auto ended = interpreter.end(); !ended) return at_line(last, ended.error());
  return result;
}

bool is_for(const Script& script, consensus::EngineKind engine) {
  bool has_open_cell = false;
  for (const Step& step : script.steps) {
    for (const Line& line : step.commands) {
      Command command(line.words());
      if (command.take("engines")) {
        bool named = false;
        while (command.has_word()) named |= command.word() == to_string(engine);
        if (!named) return false;
      }
      command.take("quiet");
      has_open_cell |= command.take("cell") && !command.has("engine");
    }
  }
  return has_open_cell;
}

}  // namespace conclave::sim::scenario
