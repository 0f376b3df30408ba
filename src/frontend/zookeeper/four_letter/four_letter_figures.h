// The words with metrics: mntr, for monitoring programs, and cell, for people and `conclave status`. Loop thread
// only.
#pragma once

#include <string>

#include "base/bytes.h"
#include "frontend/zookeeper/four_letter/four_letter_words.h"

namespace conclave::frontend::zookeeper {

// As Java prints a double that was rounded to four decimals: "0.0", "4.3333", "2.5".
std::string decimal(double value);

// Lines "zk_NAME<tab>VALUE". Every value is a number but for those that ZooKeeper itself gives in words: the parsers
// know these, and refuse a whole answer for one other word. What ZooKeeper has no figure for is called
// zk_conclave_NAME.
void write_figures(const ServerView& view, Bytes* out);

// The same of Conclave alone, words included, under the names that mntr had for them in the first release.
void write_cell(const ServerView& view, Bytes* out);
// What mntr says behind "not serving" while the state is being replaced.
void write_healing(const ServerView& view, Bytes* out);

}  // namespace conclave::frontend::zookeeper
