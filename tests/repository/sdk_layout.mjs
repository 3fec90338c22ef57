// The binary layout of every SDK type that auth, discovery, input and filter plugins can reach, and the rules for
// changing it.
// `node tests/repository/sdk_layout.mjs` records compatible additions in sdk_layout.txt.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { debugEntriesOf, parametersOf, qualifiedName, spell } from './dwarf.mjs';

export const sdk = join(import.meta.dirname, '../../core/sdk');
const snapshotFile = join(import.meta.dirname, 'sdk_layout.txt');
const recordCommand = 'node tests/repository/sdk_layout.mjs';

/** Interfaces that these plugins implement. */
const pluginInterfaces = ['Auth', 'Discovery', 'Filter', 'Input'];
/** Interfaces that only the node implements for them. Stream is missing because TlsStream's slots follow its own. */
const hostInterfaces = [
  ...['Bus', 'ChannelSet', 'Host', 'HttpClient', 'Journal', 'Logger', 'Loop', 'Metrics'],
  ...['TlsClient', 'TlsStream', 'ValueSync'],
];
/** The search starts at these types and at all bus messages. `Result<int>` stands for every `Result<T>`. */
const roots = [...pluginInterfaces, 'Host', 'PluginDescriptor', 'Interest', 'Result<int>', 'Result<void>'];

/** Removes namespaces and default template arguments, and uses the common names of standard types. */
function shortened(text) {
  let short = text.replace(/\b(std|sse|__cxx11|chrono|_V2)::/g, '').replace(/ (?=>)/g, '');
  const defaultArgument = /, (allocator|char_traits|default_delete)<([^<>]|<([^<>]|<([^<>]|<[^<>]*>)*>)*>)*>/;
  while (defaultArgument.test(short)) short = short.replace(defaultArgument, '');
  return short
    .replace(/basic_(string|string_view)<char>/g, '$1')
    .replaceAll(', 18446744073709551615>', '>')
    .replaceAll('long unsigned int', 'uint64')
    .replaceAll('short unsigned int', 'uint16')
    .replaceAll('unsigned int', 'uint32')
    .replaceAll('unsigned char', 'uint8')
    .replaceAll('long int', 'int64');
}

/** A destructor, copy or move constructor with a body changes whether a value is passed in registers. */
function specialMember(entry) {
  const { name, defaulted, deleted, artificial } = entry.attributes;
  const own = entry.parent.attributes.name.replace(/<.*/, '');
  const parameters = parametersOf(entry).map(spell);
  const copies = name === own && parameters.length === 1 && parameters[0].includes(`${qualifiedName(entry.parent)}&`);
  if ((name !== `~${own}` && !copies) || defaulted || deleted || artificial) return undefined;
  return `user-provided ${name}(${parameters})`;
}

/** The line for one member of a class or enum, or undefined if the member does not affect the layout. */
function describeMember(entry) {
  const { tag, type, attributes } = entry;
  const { name, data_member_location: offset, data_bit_offset: bit, bit_size: bits } = attributes;
  if (tag === 'enumerator') return `value ${Number(attributes.const_value)}: ${name}`;
  if (tag === 'inheritance') return `base at ${Number(offset)}: ${spell(type)}`;
  if (tag === 'member' && bits) return `field at bit ${Number(bit)}: ${spell(type)} ${name} : ${Number(bits)}`;
  if (tag === 'member' && !attributes.artificial) return `field at ${Number(offset ?? 0)}: ${spell(type)} ${name}`;
  if (tag !== 'subprogram' || attributes.artificial) return undefined;
  if (!attributes.virtuality) return specialMember(entry);
  if (name.startsWith('~')) return 'virtual destructor';
  const slot = attributes.vtable_elem_location.match(/DW_OP_constu: (\d+)/)[1];
  return `slot ${slot}: ${spell(type)} ${name}(${parametersOf(entry).map(spell).join(', ')})`;
}

/** The bus messages that the headers in `folder` declare, as {header, name, topic}. */
function messagesIn(folder) {
  const message = /^(?:struct|class) (\w+)[^;{]*\{(?:(?!^\};)[^])*?\bkTopic = (".*?")/gm;
  return readdirSync(join(folder, 'sse'))
    .filter((file) => file.endsWith('.h'))
    .flatMap((header) => {
      const text = readFileSync(join(folder, 'sse', header), 'utf8').replace(/\/\/.*/g, '');
      const found = [...text.matchAll(message)].map(([, name, topic]) => ({ header, name, topic }));
      assert.equal(found.length, text.split(/\bkTopic = /).length - 1, `${header}: a bus message was not recognized`);
      return found;
    });
}

/** Compiles the SDK in `folder`. Returns a map from each reachable type to the lines that describe its layout. */
export async function layoutOf(folder) {
  const messages = messagesIn(folder);
  const includes = [...new Set(['sdk.h', ...messages.map(({ header }) => header)])].map((h) => `#include "sse/${h}"\n`);
  const definitions = new Map();
  for (const entry of await debugEntriesOf(`${includes.join('')}sse::Result<int> instance{0};\n`, folder)) {
    const isDefinition = /^(class|structure|union|enumeration)_type$/.test(entry.tag) && entry.attributes.byte_size;
    if (isDefinition) definitions.set(qualifiedName(entry), entry);
  }
  const layout = new Map();
  const reachable = new Set([...roots, ...messages.map(({ name }) => name)]);
  if (!existsSync(join(folder, 'sse/filter.h'))) reachable.delete('Filter'); // The SDK of a release before filters.
  for (const name of reachable) {
    const entry = definitions.get(`sse::${name}`);
    assert.ok(entry, `sse::${name} is reachable, but sse/sdk.h does not define it; a template needs an entry in roots`);
    const topics = messages.filter((message) => message.name === name).map(({ topic }) => `topic ${topic}`);
    const members = entry.children.map(describeMember).filter(Boolean);
    for (const [, used] of members.join('\n').matchAll(/\bsse::(\w+(?:::\w+)*)/g)) {
      if (used !== 'Result') reachable.add(used);
    }
    layout.set(name, [`size ${Number(entry.attributes.byte_size)}`, ...topics, ...members.map(shortened)]);
  }
  return new Map([...layout].sort(([a], [b]) => (a < b ? -1 : 1)));
}

const isHostMethod = (name, line) => line.startsWith('slot ') && hostInterfaces.includes(name);

/** For an added line that is compatible under a condition: that condition. Otherwise undefined. */
function conditionFor(name, line) {
  if (line.startsWith('slot ') && pluginInterfaces.includes(name)) {
    return "Older plugins do not have this method. Call it only after checking the plugin's SDK revision";
  }
  if (line.startsWith('value ')) {
    return 'Older plugins do not know this value. Pass it only to plugins that opt in, as with judgesEnding';
  }
  return undefined;
}

function adviceFor(name, lines) {
  if (name === 'Plugin' || name === 'Stream') return 'This base class is frozen: a change shifts every derived vtable.';
  if (lines.some((line) => line.startsWith('topic '))) {
    return 'Bus messages are frozen. Keep this one, and add a new type with a new topic.';
  }
  if (lines.some((line) => line.startsWith('slot '))) {
    return 'Keep existing virtual methods and their order. Add new ones after the last one.';
  }
  if (lines.some((line) => line.startsWith('value '))) return 'Keep the size of the enum and its existing values.';
  return 'This type is frozen, including its end and its padding. Add a new type, and a new method that passes it.';
}

/**
 * The changes from `before` to `after` that affect plugins built for `before`, as {name, optIn, text}. With `optIn`,
 * the change is compatible only if the node's code hides it from older plugins, which this check cannot verify.
 */
export function changesBetween(before, after) {
  const changes = [];
  for (const [name, old] of before) {
    const now = after.get(name) ?? [];
    const removed = old.filter((line) => !now.includes(line));
    const added = now.filter((line) => !old.includes(line));
    if (removed.length === 0 && added.every((line) => isHostMethod(name, line))) continue;
    const optIn = removed.length === 0 && added.every((line) => conditionFor(name, line));
    const diff = [...removed.map((line) => `  - ${line}`), ...added.map((line) => `  + ${line}`)];
    const advice = optIn ? `${conditionFor(name, added[0])}, then run: ${recordCommand}` : adviceFor(name, old);
    changes.push({ name, optIn, text: [`sse::${name} has changed:`, ...diff, `  ${advice}`].join('\n') });
  }
  return changes;
}

/** The recorded layout, and the oldest SDK revision whose plugins it keeps working. */
export function readSnapshot() {
  const [head, ...blocks] = readFileSync(snapshotFile, 'utf8').trim().split('\n\n');
  const types = blocks.map((block) => block.split('\n  ')).map(([name, ...lines]) => [name, lines]);
  return { head, minimumRevision: Number(head.match(/^minimum revision (\d+)$/m)[1]), layout: new Map(types) };
}

async function record() {
  const { head, layout: recorded } = readSnapshot();
  const layout = await layoutOf(sdk);
  const forbidden = changesBetween(recorded, layout).filter(({ optIn }) => !optIn);
  if (forbidden.length > 0) {
    console.error(`${forbidden.map(({ text }) => text).join('\n')}\nNothing was recorded.`);
    process.exit(1);
  }
  const blocks = [...layout].map(([name, lines]) => [name, ...lines].join('\n  '));
  writeFileSync(snapshotFile, `${[head, ...blocks].join('\n\n')}\n`);
}

if (process.argv[1] === import.meta.filename) await record();
