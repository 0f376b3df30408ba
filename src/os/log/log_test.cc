#include <cstdio>
#include <fstream>
#include <gtest/gtest.h>
#include <sstream>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "os/log/log_line.h"
#include "os/log/log_sink.h"

namespace conclave::os {
namespace {

TEST(LogLine, TimeLevelModuleMessageFields) {
  EXPECT_EQ(format_log_line(1'795'311'087'123, log::Level::info, "paxos", "won the election",
                            {{"ballot", "5.2"}, {"votes", 2}}),
            "2026-11-22T01:31:27.123Z info paxos: won the election ballot=5.2 votes=2\n");
  EXPECT_EQ(format_utc(0), "1970-01-01T00:00:00.000Z");
}

TEST(LogLine, ValuesAreQuotedWhenNeeded) {
  EXPECT_EQ(format_log_line(0, log::Level::error, "m", "x", {{"a", ""}, {"b", "c d"}, {"e", "\"\\"}, {"f", "g=h"}}),
            "1970-01-01T00:00:00.000Z error m: x a=\"\" b=\"c d\" e=\"\\\"\\\\\" f=\"g=h\"\n");
}

// A client must not be able to forge a line of the log.
TEST(LogLine, ControlCharactersAreEscaped) {
  EXPECT_EQ(format_log_line(0, log::Level::info, "m", "a\nb", {{"k", "\r\n\t\x1b[2J"}}),
            "1970-01-01T00:00:00.000Z info m: a\\nb k=\\x0d\\n\\t\\x1b[2J\n");
  EXPECT_EQ(format_log_line(0, log::Level::info, "m", "\u00e9\xC2\x9B\u2028", {{"k", "\x9b[2J"}}),
            "1970-01-01T00:00:00.000Z info m: \u00e9\\xc2\\x9b\\xe2\\x80\\xa8 k=\\x9b[2J\n");
}

TEST(LogLine, LevelOfALine) {
  log::Level level{};
  ASSERT_TRUE(parse_log_level(format_log_line(0, log::Level::warning, "m", "x", {}), &level));
  EXPECT_EQ(level, log::Level::warning);
  for (const char* other : {"", "Segmentation fault", "2026Z loud m: x", "terminate called after", " info x y"}) {
    EXPECT_FALSE(parse_log_level(other, &level)) << other;
  }
}

// As systemd.exec(5) and sd-daemon(3) have it; any file may stand for the journal.
TEST(LogFile, TheJournalIsToldTheLevel) {
  char path[] = "/tmp/conclave-journal-XXXXXX";
  const int fd = mkstemp(path);
  struct stat status{};
  ASSERT_EQ(fstat(fd, &status), 0);
  const std::string name = std::to_string(status.st_dev) + ":" + std::to_string(status.st_ino);
  for (const std::string& stream : {name, "1:" + name}) {
    setenv("JOURNAL_STREAM", stream.c_str(), 1);
    install_log(*LogFile::open(path), log::Level::info);
    log::warning("m", "x");
  }
  unsetenv("JOURNAL_STREAM");
  log::set_sink({});
  std::ifstream file(path);
  std::string first, second;
  std::getline(file, first);
  std::getline(file, second);
  EXPECT_TRUE(first.starts_with("<4>20") && first.ends_with("Z warning m: x")) << first;
  EXPECT_TRUE(second.starts_with("20")) << second;
  close(fd);
  unlink(path);
}

TEST(LogFile, StandardOutputMayBeASocket) {
  int ends[2];
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
  std::fflush(stdout);
  const int before = dup(STDOUT_FILENO);
  dup2(ends[0], STDOUT_FILENO);
  const auto file = LogFile::open("/dev/stdout");
  const bool reopened = file && (*file)->reopen();
  if (file) (*file)->write("line\n");
  dup2(before, STDOUT_FILENO);
  EXPECT_TRUE(reopened);
  char got[8] = {};
  EXPECT_EQ(read(ends[1], got, sizeof(got) - 1), 5);
  EXPECT_STREQ(got, "line\n");
  for (const int fd : {ends[0], ends[1], before}) close(fd);
}

TEST(LogFile, AppendsAndFollowsARotation) {
  char directory[] = "/tmp/conclave-log-XXXXXX";
  ASSERT_NE(mkdtemp(directory), nullptr);
  const std::string path = std::string(directory) + "/log";
  const auto content = [](const std::string& name) {
    std::stringstream text;
    text << std::ifstream(name).rdbuf();
    return text.str();
  };
  {
    const auto file = LogFile::open(path);
    ASSERT_TRUE(file.has_value());
    (*file)->write("one\n");
    std::rename(path.c_str(), (path + ".1").c_str());
    (*file)->write("two\n");
    ASSERT_TRUE((*file)->reopen().has_value());
    (*file)->write("three\n");
  }
  EXPECT_EQ(content(path + ".1"), "one\ntwo\n");
  EXPECT_EQ(content(path), "three\n");
  unlink(path.c_str());
  unlink((path + ".1").c_str());
  rmdir(directory);
  const auto refused = LogFile::open(path);
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().message, "cannot open the log " + path + ": No such file or directory");
}

}  // namespace
}  // namespace conclave::os
