#include "sse/conformance/settings_checks.h"

#include <span>
#include <vector>

#include "sse/conformance/instance.h"
#include "sse/conformance/option_value.h"

namespace sse::conformance {
namespace {

constexpr const char* kNameKey = "start the error message with the key: \"relay.timeout: expected …, got …\"";

std::span<const Option> optionsOf(const Subject& subject) {
  return {subject.descriptor->options, subject.descriptor->option_count};
}

bool namesKey(const std::string& text, std::span<const Option> options) {
  for (const auto& option : options) {
    if (text.find(option.key) != std::string::npos) return true;
  }
  return false;
}

/// A refusal must name what to change.
void expectNamed(Check& check, const Result<void>& done, const Subject& subject, const std::string& given) {
  if (done || done.error().code == Code::Internal) return;
  check.expect(namesKey(done.error().text, optionsOf(subject)),
               given + " to be accepted, or rejected with an error that names the key", inQuotes(done.error().text),
               kNameKey);
}

void checkDefaults(Check& check, const Subject& subject) {
  Instance instance(check, subject);
  const auto json = settingsJson(optionsOf(subject), {});
  if (!instance.made() || !json) return;
  expectNamed(check, instance.configure(*json), subject, "the defaults");
}

void checkGiven(Check& check, const Subject& subject) {
  Instance instance(check, subject);
  if (!instance.made()) return;
  const auto before = instance.held();
  const auto calls = instance.activity();
  if (!instance.configure()) return;
  check.expect(instance.held() == before && instance.activity() == calls, "configure to start nothing",
               "timers, watches, messages or work", "start them in start instead");
}

/// JSON values that the table lets through and that a plugin may not have thought of.
std::vector<std::string> oddValues(const Option& option) {
  const bool choices = option.choices != nullptr && *option.choices != '\0';
  switch (option.type) {
    case OptionType::Boolean: return {"true", "false"};
    case OptionType::Integer: return {std::to_string(option.min), std::to_string(option.max)};
    case OptionType::Duration:
    case OptionType::Size: return {std::to_string(option.min < 0 ? 0 : option.min), std::to_string(option.max)};
    case OptionType::String:
      if (choices) return {"null"};
      return {"null", "\" \"", R"("\u0001\n%s../:[]{}\"")", '"' + std::string(10'000, 'x') + '"'};
    case OptionType::List:
      if (choices) return {"null"};
      return {"null", R"([" ", "\u0001\n%s", "::", "a:b:c", "[", "]:1", "a:99999"])", R"(["x", "x"])"};
  }
  return {};
}

void checkOdd(Check& check, const Subject& subject) {
  for (const auto& option : optionsOf(subject)) {
    for (const auto& value : oddValues(option)) {
      Instance instance(check, subject);
      if (!instance.made()) return;
      auto json = settingsOf(check, subject);
      if (json.empty()) return;
      // Of two members of one name the last counts.
      json.back() = ',';
      json += '"' + std::string(option.key) + "\":" + value + "}";
      expectNamed(check, instance.configure(json), subject, std::string(option.key) + " = " + inQuotes(value));
    }
  }
  if (optionsOf(subject).empty()) check.skip("the plugin has no options");
}

void checkReload(Check& check, const Subject& subject) {
  Instance instance(check, subject);
  if (!instance.run()) return;
  const auto json = settingsOf(check, subject);
  Result<void> done;
  instance.call("reload", [&] { done = instance.plugin().reload(json); });
  const bool fine = done.ok() || namesKey(done.error().text, optionsOf(subject));
  check.expect(fine, "reload to accept the settings, or to name the rejected key",
               done.ok() ? "" : inQuotes(done.error().text), kNameKey);
}

}  // namespace

void checkSettings(Report& report, const Subject& subject) {
  const auto run = [&](const char* name, void (*body)(Check&, const Subject&)) {
    report.run(name, [&](Check& check) { body(check, subject); });
  };
  run("settings: the defaults are accepted, or the error names the missing key", checkDefaults);
  run("settings: the --set values are accepted, and configure starts nothing", checkGiven);
  run("settings: any value that the option table allows is accepted, or the error names its key", checkOdd);
  run("settings: a reload without changes succeeds", checkReload);
}

}  // namespace sse::conformance
