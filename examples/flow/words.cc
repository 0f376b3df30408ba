// Four processes count the words of a book. One of them is killed each second, and the sum is right.
//
//   words HOST:PORT,... [SECONDS [log|line|own [BOOK]]]
//
// `split` reads the lines and sends each word to `left` or to `right`, which count, and `sum` adds up what they have.
// This program starts all four as programs of their own, kills them, and counts the words itself to compare.
#include <chrono>
#include <conclave/client/blocking/flow/flow.h>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>
#include <vector>

#include "../recipes/example.h"

namespace flow = conclave::flow;
namespace fs = std::filesystem;
using conclave::Bytes;
using conclave::BytesView;
using Clock = std::chrono::steady_clock;
using Counts = std::map<std::string, uint64_t>;

// --- counts as text: a word and its number in each line

std::string to_text(const Counts& counts) {
  std::string text;
  for (const auto& [word, count] : counts) text += word + ' ' + std::to_string(count) + '\n';
  return text;
}

void add(Counts* counts, BytesView text) {
  std::istringstream in{std::string(text)};
  std::string word;
  for (uint64_t count = 0; in >> word >> count;) (*counts)[word] += count;
}

std::vector<std::string> words_of(BytesView line) {
  std::istringstream in{std::string(line)};
  std::vector<std::string> words;
  for (std::string word; in >> word;) words.push_back(word);
  return words;
}

// --- the processes. An empty message says that there is no more

// Has no state: what it does follows from the message alone.
struct Split : flow::Process {
  void receive(const flow::Message& message, flow::Context& context) override {
    for (const std::string& word : words_of(message.bytes)) context.send(word < "n" ? "left" : "right", word);
    if (message.bytes.empty()) {
      for (const char* counter : {"left", "right"}) context.send(counter, {});
    }
  }
  Bytes save() override { return {}; }
  void load(BytesView /*state*/) override {}
};

// [count]
struct Count : flow::Process {
  void receive(const flow::Message& message, flow::Context& context) override {
    const bool is_end = message.bytes.empty();
    if (!is_end) ++counts[std::string(message.bytes)];
    if (++received % 1'000 != 0 && !is_end) return;
    if (!counts.empty()) context.send("sum", to_text(counts));
    counts.clear();
    if (is_end) context.send("sum", {});
  }
  Bytes save() override { return std::to_string(received) + '\n' + to_text(counts); }
  void load(BytesView state) override {
    const size_t line = state.find('\n');
    received = std::stoull(std::string(state.substr(0, line)));
    counts.clear();
    add(&counts, state.substr(line + 1));
  }

  uint64_t received = 0;
  Counts counts;  // that `sum` does not have
};
// [end]

struct Sum : flow::Process {
  void receive(const flow::Message& message, flow::Context& context) override {
    add(&counts, message.bytes);
    if (message.bytes.empty() && ++ended == 2) context.send(flow::kOutside, to_text(counts));
  }
  Bytes save() override { return std::to_string(ended) + '\n' + to_text(counts); }
  void load(BytesView state) override {
    ended = state.front() - '0';
    counts.clear();
    add(&counts, state.substr(2));
  }

  int ended = 0;
  Counts counts;
};

// --- the outside

std::vector<std::string> lines_of(const fs::path& book) {
  std::ifstream in(book);
  std::vector<std::string> lines;
  for (std::string line; std::getline(in, line);) {
    if (!words_of(line).empty()) lines.push_back(line);
  }
  return lines;
}

// [outside]
// Gives `split` the lines of the book. Message N is line N, so it can begin anywhere.
struct Reader : flow::Outside {
  std::optional<Bytes> post(uint64_t number) override {
    if (number > lines.size() + 1 || Clock::now() < next) return std::nullopt;
    next += pause;
    return number <= lines.size() ? lines[number - 1] : Bytes();
  }

  std::vector<std::string> lines;
  Clock::duration pause{};  // so that the book lasts as long as it should
  Clock::time_point next = Clock::now();
};
// Writes down what `sum` has found. If that comes again it is the same.
struct Writer : flow::Outside {
  void take(uint64_t /*number*/, BytesView message) override {
    std::ofstream(file.string() + ".new") << message;
    fs::rename(file.string() + ".new", file);
  }

  fs::path file;
};
// [end]

flow::Keep keep_of(const std::string& name) {
  return name == "line" ? flow::Keep::line : name == "own" ? flow::Keep::own : flow::Keep::log;
}

// One of the four, as a program of its own.
void run_process(const std::string& name, const std::string& servers, const fs::path& folder, int seconds,
                 const std::string& keep) {
  const auto client = conclave::blocking::Client::create(servers);
  if (!client) end_with(client.error().message);
  std::unique_ptr<flow::Process> process;
  std::unique_ptr<flow::Outside> outside;
  if (name == "split") {
    process = std::make_unique<Split>();
    auto reader = std::make_unique<Reader>();
    reader->lines = lines_of(folder / "book");
    reader->pause = Clock::duration(std::chrono::seconds(seconds)) / (reader->lines.size() + 1);
    outside = std::move(reader);
  } else if (name == "sum") {
    process = std::make_unique<Sum>();
    auto writer = std::make_unique<Writer>();
    writer->file = folder / "result";
    outside = std::move(writer);
  } else {
    process = std::make_unique<Count>();
  }
  // [run]
  const auto ended = flow::run(**client, "/flows/" + folder.filename().string(), name, *process,
                               {.directory = folder / name,
                                .keep = keep_of(keep),
                                .outside = outside.get(),
                                .stop_signals = {SIGTERM},
                                // often, since somebody is killed each second
                                .checkpoint_every = conclave::Duration::millis(200),
                                .log_bytes_max = 20'000});
  if (!ended) end_with(name + ": " + ended.error().message);
  // [end]
}

// --- the program that starts them, and kills them

// `rest`: the arguments behind the name.
pid_t start(const std::string& name, const std::vector<std::string>& rest) {
  const pid_t child = fork();
  if (child != 0) return child;
  prctl(PR_SET_PDEATHSIG, SIGKILL);  // none outlives this program
  execl("/proc/self/exe", "words", "process", name.c_str(), rest[0].c_str(), rest[1].c_str(), rest[2].c_str(),
        rest[3].c_str(), nullptr);
  _exit(1);
}

// As good as any other.
void make_book(const fs::path& file) {
  constexpr const char* kWords[] = {"the", "a",  "key", "room", "locked", "without", "opens", "conclave",
                                    "who", "is", "one", "door", "smoke",  "white",   "and",   "votes"};
  std::ofstream out(file);
  uint64_t chance = 1;
  for (int line = 0; line < 5'000; ++line) {
    for (int word = 0; word < 10; ++word) {
      chance = chance * 6'364'136'223'846'793'005 + 1'442'695'040'888'963'407;
      out << kWords[chance >> 60] << ' ';
    }
    out << '\n';
  }
}

int main(int argc, char** argv) {
  if (argc == 7 && std::string(argv[1]) == "process") {
    run_process(argv[2], argv[3], argv[4], std::stoi(argv[5]), argv[6]);
    return 0;
  }
  const std::string keep = argc > 3 ? argv[3] : "log";
  if (argc < 2 || argc > 5 || (keep != "log" && keep != "line" && keep != "own"))
    end_with("usage: " + std::string(argv[0]) + " HOST:PORT,... [SECONDS [log|line|own [BOOK]]]");
  const fs::path folder = fs::temp_directory_path() / ("words-" + std::to_string(getpid()));
  fs::create_directory(folder);
  const std::vector<std::string> rest = {argv[1], folder, argc > 2 ? argv[2] : "10", keep};
  if (argc > 4) {
    fs::copy_file(argv[4], folder / "book");
  } else {
    make_book(folder / "book");
  }
  uint64_t total = 0;
  Counts expected;
  for (const std::string& line : lines_of(folder / "book")) {
    for (const std::string& word : words_of(line)) ++expected[word], ++total;
  }
  say("the book has " + std::to_string(total) + " words");

  std::vector<std::pair<std::string, pid_t>> processes;
  for (const char* name : {"split", "left", "right", "sum"}) {
    processes.emplace_back(name, start(name, rest));
  }
  int killed = 0, failed = 0;
  // As long as the book is read. What is left then is counted in peace, however slow this machine is.
  const auto end = Clock::now() + std::chrono::seconds(std::stoi(rest[2]));
  for (auto next = Clock::now(); !fs::exists(folder / "result");) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    for (auto& [name, pid] : processes) {  // as a supervisor does, which gives up when that is in vain
      if (waitpid(pid, nullptr, WNOHANG) != pid) continue;
      if (++failed == 4) end_with("the processes end by themselves");
      pid = start(name, rest);
    }
    if (Clock::now() < next + std::chrono::seconds(1) || Clock::now() > end) continue;
    next = Clock::now();
    auto& [name, pid] = processes[static_cast<size_t>(killed++) % processes.size()];
    kill(pid, SIGKILL);
    waitpid(pid, nullptr, 0);
    pid = start(name, rest);
  }
  for (const auto& [name, pid] : processes) kill(pid, SIGTERM);
  for (const auto& [name, pid] : processes) waitpid(pid, nullptr, 0);

  Counts counted;
  std::ostringstream result;
  result << std::ifstream(folder / "result").rdbuf();
  add(&counted, result.str());
  const bool is_right = counted == expected;
  say("killed " + std::to_string(killed) + " times: the sum is " + (is_right ? "right" : "wrong"));
  if (is_right) fs::remove_all(folder);
  return is_right ? 0 : 1;
}
