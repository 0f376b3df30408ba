#include "server/configuration.h"

#include <algorithm>
#include <gtest/gtest.h>
#include <set>
#include <string>
#include <string_view>

namespace conclave::server::configuration_test {
namespace {

TEST(Settings, NamesAreUniqueAndHaveASection) {
  std::set<std::string_view> names;
  std::set<std::string_view> zoo_names;
  Configuration configuration;
  for (const settings::Setting& setting : table_of(configuration)) {
    EXPECT_TRUE(names.insert(setting.name).second) << setting.name;
    EXPECT_EQ(std::ranges::count(setting.name, '.'), 1) << setting.name;
    EXPECT_FALSE(setting.meaning.empty()) << setting.name;
    if (!setting.zoo_name.empty()) {
      EXPECT_TRUE(zoo_names.insert(setting.zoo_name).second) << setting.zoo_name;
    }
  }
}

TEST(Settings, TimesAndSizesTakeUnits) {
  Configuration configuration;
  for (const settings::Setting& setting : table_of(configuration)) {
    const bool is_time = setting.name.ends_with("_ms");
    if (!is_time && !setting.name.contains("bytes")) continue;
    ASSERT_TRUE(set_from_text(setting, fmt::format("{}{}", setting.min, is_time ? "ms" : "B"), 2'000)) << setting.name;
    EXPECT_EQ(std::get<settings::Number>(setting.option).get(), setting.min) << setting.name;
    EXPECT_FALSE(set_from_text(setting, is_time ? "1MiB" : "1s", 2'000)) << setting.name;
  }
}

TEST(Settings, DefaultsAreWithinTheirOwnRange) {
  Configuration configuration;
  for (const settings::Setting& setting : table_of(configuration)) {
    if (setting.name == "replica.id") continue;  // has no default
    if (const auto* number = std::get_if<settings::Number>(&setting.option)) {
      EXPECT_TRUE(set_integer(setting, number->get())) << setting.name << " " << number->get();
    } else if (const auto* text = std::get_if<std::string*>(&setting.option)) {
      EXPECT_TRUE(set_text(setting, **text)) << setting.name;
    }
  }
}

void change(const settings::Setting& setting) {
  if (const auto* number = std::get_if<settings::Number>(&setting.option)) {
    number->set(number->get() == setting.min ? setting.max : setting.min);
  } else if (const auto* boolean = std::get_if<bool*>(&setting.option)) {
    **boolean = !**boolean;
  } else if (const auto* choice = std::get_if<settings::Choice>(&setting.option)) {
    choice->set(choice->get() + 1);
  } else if (const auto* text = std::get_if<std::string*>(&setting.option)) {
    **text += "x";
  } else {
    std::get<std::vector<std::string>*>(setting.option)->push_back("x");
  }
}

TEST(Settings, EachHasAnOptionOfItsOwn) {
  Configuration defaults;
  const settings::Table before = table_of(defaults);
  for (const settings::Setting& setting : before) {
    Configuration changed;
    const settings::Table after = table_of(changed);
    change(*after.find(setting.name));
    for (const settings::Setting& each : after) {
      EXPECT_EQ(value_text(each) != value_text(*before.find(each.name)), each.name == setting.name)
          << each.name << ", when " << setting.name << " is changed";
    }
  }
}

}  // namespace
}  // namespace conclave::server::configuration_test
