#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "filter/schema/strict_json.h"
#include "sse/result.h"

namespace sse::schema {

/// Resolves `$ref` within one schema document, by JSON Pointer, `$id` or `$anchor`. It never reads another document.
/// The document must outlive it. Immutable. [any]
class References {
 public:
  explicit References(const Json& root);

  /// Returns the target of `reference`, which is the `$ref` of the subschema `from`.
  [[nodiscard]] Result<const Json*> resolve(const Json& from, const Json& reference) const;
  /// Returns the JSON Pointer of any value in the document, for messages.
  [[nodiscard]] std::string locationOf(const Json& value) const;

 private:
  /// What a value is. Only in a schema are `$id` and `$anchor` keywords.
  enum class Role : std::uint8_t { Schema, SchemasByName, Components, Data };
  struct Node {
    const Json* parent = nullptr;
    const Json* resource = nullptr;  ///< the closest schema with an `$id`, from this one upward, or the root
    std::string key;                 ///< the name or index in the parent
  };

  static Role roleOfMember(Role object, const std::string& key);
  void visit(const Json& value, Node node, Role role);
  void registerNames(const Json& schema, Node& node);
  [[nodiscard]] bool isWithin(const Json* value, const Json* ancestor) const;
  [[nodiscard]] const Json* closest(const std::vector<const Json*>& candidates, const Json& from) const;

  std::map<const Json*, Node> nodes_;
  std::map<const Json*, std::string> base_uris_;                                     ///< by resource
  std::map<std::string, std::vector<const Json*>> resources_;                        ///< by URI
  std::map<std::pair<const Json*, std::string>, std::vector<const Json*>> anchors_;  ///< by resource and name
};

}  // namespace sse::schema
