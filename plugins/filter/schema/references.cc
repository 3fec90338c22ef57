#include "filter/schema/references.h"

#include <algorithm>
#include <filesystem>

#include "sse/form.h"

namespace sse::schema {
namespace {

/// Splits a URI at its `#`.
std::pair<std::string, std::string> splitFragment(const std::string& uri) {
  const auto hash = uri.find('#');
  return {uri.substr(0, hash), hash == std::string::npos ? "" : uri.substr(hash + 1)};
}

/// Resolves a URI without a fragment against `base` (RFC 3986, section 5.2).
std::string absoluteUri(const std::string& base, const std::string& uri) {
  if (uri.find(':') < uri.find('/')) return uri;
  if (uri.starts_with("//")) return base.substr(0, base.find(':') + 1) + uri;
  const auto authority = base.find("://");
  const auto origin = authority == std::string::npos ? "" : base.substr(0, base.find('/', authority + 3));
  const auto folder = std::filesystem::path(base.substr(origin.size())).parent_path();
  return origin + ("/" / folder / uri).lexically_normal().string();
}

const Json* atPointer(const Json& resource, const std::string& pointer) {
  try {
    return &resource.at(Json::json_pointer(pointer));
  } catch (const Json::exception&) {
    return nullptr;
  }
}

}  // namespace

References::References(const Json& root) {
  base_uris_[&root] = "/";
  visit(root, {nullptr, &root, ""}, Role::Schema);
}

References::Role References::roleOfMember(Role object, const std::string& key) {
  if (object == Role::SchemasByName) return Role::Schema;
  if (object == Role::Components) return key == "schemas" ? Role::SchemasByName : Role::Data;
  if (object == Role::Data) return Role::Data;
  for (const char* keyword :
       {"$defs", "definitions", "properties", "patternProperties", "dependencies", "dependentSchemas"}) {
    if (key == keyword) return Role::SchemasByName;
  }
  for (const char* keyword : {"allOf", "anyOf", "oneOf", "not", "if", "then", "else", "items", "prefixItems",
                              "additionalItems", "contains", "additionalProperties", "propertyNames"}) {
    if (key == keyword) return Role::Schema;
  }
  return key == "components" ? Role::Components : Role::Data;
}

void References::visit(const Json& value, Node node, Role role) {
  if (role == Role::Schema && value.is_object()) registerNames(value, node);
  if (value.is_structured()) {
    for (const auto& [key, part] : value.items())
      visit(part, {&value, node.resource, key}, value.is_array() ? role : roleOfMember(role, key));
  }
  nodes_[&value] = std::move(node);
}

void References::registerNames(const Json& schema, Node& node) {
  if (const auto id = schema.find("$id"); id != schema.end() && id->is_string()) {
    const auto [uri, anchor] = splitFragment(id->get<std::string>());
    if (!uri.empty()) {
      base_uris_[&schema] = absoluteUri(base_uris_.at(node.resource), uri);
      resources_[base_uris_[&schema]].push_back(&schema);
      node.resource = &schema;
    }
    if (!anchor.empty()) anchors_[{node.resource, anchor}].push_back(&schema);
  }
  if (const auto anchor = schema.find("$anchor"); anchor != schema.end() && anchor->is_string())
    anchors_[{node.resource, anchor->get<std::string>()}].push_back(&schema);
}

Result<const Json*> References::resolve(const Json& from, const Json& reference) const {
  if (!reference.is_string()) return unexpectedValue("a reference such as #/$defs/name", reference);
  const auto [uri, fragment] = splitFragment(reference.get<std::string>());
  const auto* resource = nodes_.at(&from).resource;
  if (!uri.empty()) {
    const auto found = resources_.find(absoluteUri(base_uris_.at(resource), uri));
    if (found == resources_.end())
      return invalid(unexpectedValue("a reference within this schema", reference).text +
                     "; copy that schema into $defs, with this $id");
    resource = closest(found->second, from);
    if (resource == nullptr) return unexpectedValue("an $id that only one schema has", reference);
  }
  // Some generators percent-encode the pointer, as the standard requires, and some do not.
  std::string decoded;
  percentDecode(fragment, false, decoded);
  for (const auto& pointer : {fragment, decoded}) {
    if (const auto* target = atPointer(*resource, pointer)) return target;
  }
  const auto anchor = anchors_.find({resource, fragment});
  if (anchor == anchors_.end())
    return unexpectedValue("a reference to something that exists in this schema", reference);
  if (const auto* target = closest(anchor->second, from)) return target;
  return unexpectedValue("an anchor that only one schema has", reference);
}

/// TypeBox copies a type with its `$id` wherever it is used, so a name means the copy that is closest to the reference.
/// Returns null if different schemas are equally close.
const Json* References::closest(const std::vector<const Json*>& candidates, const Json& from) const {
  for (const auto* ancestor = &from; ancestor != nullptr; ancestor = nodes_.at(ancestor).parent) {
    if (std::ranges::find(candidates, ancestor) != candidates.end()) return ancestor;
    const Json* found = nullptr;
    for (const auto* candidate : candidates) {
      if (!isWithin(candidate, ancestor)) continue;
      if (found != nullptr && *found != *candidate) return nullptr;
      found = candidate;
    }
    if (found != nullptr) return found;
  }
  return nullptr;
}

bool References::isWithin(const Json* value, const Json* ancestor) const {
  while (value != nullptr && value != ancestor) value = nodes_.at(value).parent;
  return value != nullptr;
}

std::string References::locationOf(const Json& value) const {
  const auto& node = nodes_.at(&value);
  return node.parent == nullptr ? "" : locationOf(*node.parent) + pointerSegment(node.key);
}

}  // namespace sse::schema
