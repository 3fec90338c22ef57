#include "config/values.h"

#include <cstdio>
#include <cstdlib>

#include "config/value.h"
#include "sse/config.h"
#include "sse/header.h"

namespace sse::config {
namespace {

[[noreturn]] void abortOn(std::string_view key, const char* what) {
  std::fprintf(stderr, "configuration: %.*s: %s\n", static_cast<int>(key.size()), key.data(), what);
  std::abort();
}

}  // namespace

Values::Values(Registry registry) : registry_(std::move(registry)) {
  for (const auto& row : registry_.rows()) {
    auto value = row.default_text ? valueFromText(row, *row.default_text).value() : nlohmann::json();
    slots_.push_back({std::make_shared<const nlohmann::json>(std::move(value)), "default"});
  }
}

bool Values::has(std::string_view key) const { return !slot(key).value->is_null(); }

bool Values::boolean(std::string_view key) const { return typed(key, OptionType::Boolean).get<bool>(); }

std::int64_t Values::integer(std::string_view key) const { return typed(key, OptionType::Integer).get<std::int64_t>(); }

std::chrono::milliseconds Values::duration(std::string_view key) const {
  return std::chrono::milliseconds(typed(key, OptionType::Duration).get<std::int64_t>());
}

std::size_t Values::size(std::string_view key) const { return typed(key, OptionType::Size).get<std::size_t>(); }

std::string Values::string(std::string_view key) const {
  return has(key) ? typed(key, OptionType::String).get<std::string>() : std::string();
}

std::vector<std::string> Values::list(std::string_view key) const {
  return has(key) ? typed(key, OptionType::List).get<std::vector<std::string>>() : std::vector<std::string>();
}

std::vector<Settings> Values::objects(std::string_view key) const {
  std::vector<Settings> items;
  if (!has(key)) return items;
  for (const auto& item : typed(key, OptionType::List)) items.emplace_back(item.dump());
  return items;
}

std::string Values::settingsJson(std::string_view owner) const {
  auto settings = nlohmann::json::object();
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    const auto& row = registry_.rows()[i];
    if (row.isOwnedBy(owner)) settings[row.key] = *slots_[i].value;
  }
  return settings.dump();
}

std::vector<std::string> Values::needRestart(const Values& next) const {
  std::vector<std::string> keys;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    const auto& row = registry_.rows()[i];
    if (!row.reload && *slots_[i].value != *next.slots_[i].value) keys.push_back(row.key);
  }
  return keys;
}

void Values::set(std::size_t index, nlohmann::json value, std::string source) {
  slots_[index] = {std::make_shared<const nlohmann::json>(std::move(value)), std::move(source)};
}

void Values::setString(std::size_t index, const std::string& value, std::string source) {
  set(index, value, std::move(source));
}

void Values::lower(std::string_view key) {
  if (!has(key)) return;
  auto value = *slot(key).value;
  // A loop over a text of JSON visits that text.
  for (auto& word : value) word = lowered(word.get<std::string>());
  set(registry_.indexOf(key), std::move(value), slot(key).source);
}

const Values::Slot& Values::slot(std::string_view key) const {
  const auto index = registry_.indexOf(key);
  if (index == registry_.rows().size()) abortOn(key, "this option is not declared in any option table");
  return slots_[index];
}

const nlohmann::json& Values::typed(std::string_view key, OptionType type) const {
  const auto& value = *slot(key).value;
  if (registry_.find(key)->type != type)
    abortOn(key, "the option was read as a different type than it is declared with");
  if (value.is_null()) abortOn(key, "the option has no value; call has() first");
  return value;
}

}  // namespace sse::config
