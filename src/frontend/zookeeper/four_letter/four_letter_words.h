// Four-letter words: plain-text status for people and monitoring, in the format of ZooKeeper 3.8. Loop thread only.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/time.h"
#include "frontend/zookeeper/answers/listing.h"
#include "frontend/zookeeper/connection.h"
#include "frontend/zookeeper/hub.h"

namespace conclave::frontend::zookeeper {

struct ServerView {
  Hub& hub;
  const Connections& connections;  // the asking one included
  std::vector<env::Address> addresses;
  Instant started;
  bool read_only = false;
  bool encrypted = false;    // it was asked within TLS
  BytesView argument = {};   // what came with the word
  std::string subject = {};  // of the client's certificate
};

// Returns the answer, or null if `word` is unknown. A word that is not in Settings::four_letter_words gets ZooKeeper's
// sentence. crst and srst reset counters, stmk sets a number. It lists only connections like the asking one, with or
// without TLS: ZooKeeper has a port for each, and lists those of the port.
std::unique_ptr<Listing> answer_four_letter_word(std::string_view word, const ServerView& view);

// The answer to mntr or to cell, regardless of Settings::four_letter_words.
Bytes report_of(std::string_view word, const ServerView& view);

// Settings::four_letter_words lets clients ask it.
bool word_allowed(std::string_view word, const Settings& settings);

}  // namespace conclave::frontend::zookeeper
