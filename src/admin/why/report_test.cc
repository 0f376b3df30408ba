#include "admin/why/report.h"

#include <gtest/gtest.h>
#include <string>

namespace conclave::cli {
namespace {

const Result<std::string> kSrvr = std::string("Zookeeper version: 3.8.0-conclave-0.1.0, built on\nLatency ...\n");

PastAnswer answer(uint16_t port, const Result<std::string>& past, const Result<std::string>& srvr = kSrvr) {
  return read_past({"127.0.0.1", port}, past, srvr);
}

TEST(PastReport, TellsEachEventOnceInTheWordsOfTheReplicaThatKnowsBest) {
  const PastReport report{
      .subject = "a master",
      .answers = {
          answer(2181, std::string(R"({"replica":"1","since_ms":5000,"state":"2 is the master.","events":[)"
                                   R"({"at_ms":2000,"key":"6.2","knows":"little","text":"2 took the lead."},)"
                                   R"({"at_ms":1000,"key":"5.1","knows":"all","text":"1 was the first."}]})")),
          answer(2182, std::string(R"({"replica":"2","since_ms":900,"state":"2 is the master.","events":[)"
                                   R"({"at_ms":1999,"key":"6.2","knows":"all","text":"2 heard nothing."}]})"))}};
  EXPECT_EQ(past_text(report),
            "1970-01-01T00:00:01.000Z  1 was the first.\n"
            "1970-01-01T00:00:01.999Z  2 heard nothing.\n"
            "2 is the master.\n");
}

TEST(PastReport, TheFormerMasterAddsItsStall) {
  const PastReport report{
      .answers = {answer(1, std::string(R"({"events":[{"key":"6.2","knows":"part","cause":"1 had stalled."}]})")),
                  answer(2, std::string(R"({"events":[{"key":"6.2","knows":"all","text":"2 heard nothing."}]})"))}};
  EXPECT_EQ(past_text(report), "1970-01-01T00:00:00.000Z  2 heard nothing. 1 had stalled.\n");
}

TEST(PastReport, WhoDisagreesIsNamedAndWhoCannotTellSaysWhy) {
  const PastReport report{
      .subject = "session 0x1",
      .answers = {answer(1, std::string(R"({"replica":"1","since_ms":1,"state":"It is open.","events":[]})")),
                  answer(2, std::string(R"({"replica":"2","since_ms":1,"state":"It is ending.","events":[]})")),
                  answer(3, fail(ErrorKind::closed, "closed")),
                  answer(4, fail(ErrorKind::closed, "x"), fail(ErrorKind::unavailable, "refused")),
                  answer(5, std::string("past is not executed because it is not in the whitelist.\n"))}};
  EXPECT_EQ(
      past_text(report),
      "Current state according to replica 2: It is ending.\n"
      "Current state according to replica 1: It is open.\n"
      "127.0.0.1:3: keeps no event history because it runs an older release, 3.8.0-conclave-0.1.0\n"
      "127.0.0.1:4: not reachable: refused\n"
      "127.0.0.1:5: does not allow the four-letter command `past`: add past or mntr to clients.four_letter_words\n");
}

TEST(PastReport, WhatIsUnknownSaysSinceWhenItWouldBeKnown) {
  const PastReport report{
      .subject = "session 0x1",
      .answers = {answer(1, std::string(R"({"replica":"1","since_ms":9000,"state":"","events":[]})")),
                  answer(2, std::string(R"({"replica":"2","since_ms":4000,"state":"","events":[]})"))}};
  EXPECT_FALSE(report.known());
  EXPECT_EQ(
      past_text(report),
      "No events are recorded for session 0x1. The replicas' event history begins at 1970-01-01T00:00:04.000Z.\n");
}

TEST(PastReport, WhatAnotherBuildWritesOtherwiseIsPassedOver) {
  const PastAnswer odd = answer(1, std::string(R"({"replica":1,"since_ms":"x","events":[{"text":7}],"servers":[3]})"));
  EXPECT_EQ(odd.problem, "");
  EXPECT_EQ(odd.replica, "");
  EXPECT_EQ(odd.events.size(), 1U);
}

}  // namespace
}  // namespace conclave::cli
