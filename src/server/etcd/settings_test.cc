#include "server/etcd/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/testing/zoo_cfg.h"

namespace conclave::server {
namespace etcd_settings_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Of the first member of a cell, whose host is zoo1.
auto with(const std::string& lines) {
  return load_text("dataDir=/d\nclientPort=2181\nserver.1=zoo1:2888:3888\n" + lines);
}

TEST(EtcdSettingsTest, TheUrlIsWhereClientsReachThePort) {
  EXPECT_TRUE(with("").configuration.etcd.options.listen.empty());
  EXPECT_EQ(with("conclave.etcd.port=2379\nconclave.etcd.address=0.0.0.0\n").configuration.etcd.options.url,
            "http://zoo1:2379");
  EXPECT_EQ(with("conclave.etcd.port=2378\nconclave.etcd.url=https://a:2379/\n").configuration.etcd.options.url,
            "https://a:2379");
  EXPECT_THAT(with("conclave.etcd.port=2379\n").warnings,
              ::testing::Contains(HasSubstr("is unreachable from other machines")));
}

TEST(EtcdSettingsTest, WhatWouldNotDoWhatItSaysIsNamed) {
  for (const std::string url : {"a:2379", "http://a", "http://a:2379/v3", "http://a:1,http://b:1", "http://\u00e9:1"}) {
    EXPECT_THAT(with("conclave.etcd.port=2378\nconclave.etcd.url=" + url + "\n").errors,
                ElementsAre(HasSubstr("is not a URL of the form")));
  }
  EXPECT_THAT(with("conclave.etcd.url=http://a:1\n").warnings,
              ::testing::Contains(HasSubstr("no effect without etcd.port")));
  EXPECT_THAT(with("conclave.etcd.history_ms=5000\n").warnings,
              ::testing::Contains(HasSubstr("are kept for 60000 ms")));
}

}  // namespace etcd_settings_test
}  // namespace conclave::server
