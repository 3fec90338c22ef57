// Reads the npm package's type declarations with TypeDoc, and prints the exports of each entry point as JSON.
// The format is `Entry` in api_entries.py. Types refer to other exports as `{@link ENTRY_POINT NAME}`.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Application, Comment, makeRecursiveVisitor, ReflectionKind } from 'typedoc';
/** @import { CommentDisplayPart, DeclarationReflection, ParameterReflection } from 'typedoc' */
/** @import { ReferenceType, ReflectionType, SignatureReflection, SomeType } from 'typedoc' */

const root = join(import.meta.dirname, '../..');
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const DEFAULT = /\s*Default:\s+(.+?)\.(?=\s|$)/s;
// JSDoc cannot attach a comment to a member of a type literal, so such types describe their members in a list.
const MEMBER_ITEM = /^- `(\w+)`: (.+(?:\n(?!- ).+)*)/gm;
const MAX_SIGNATURE_WIDTH = 90;

/** @param {readonly CommentDisplayPart[] | undefined} parts */
const textOf = (parts) => Comment.combineDisplayParts(parts).trim();

/** @param {DeclarationReflection} module */
function entryPointOf(module) {
  return module.name === 'index' ? manifest.name : `${manifest.name}/${module.name}`;
}

/** @param {SomeType | undefined} type */
function linkedType(type) {
  const modules = new Map();
  /** @param {ReferenceType} type */
  const reference = ({ reflection }) => {
    if (reflection?.parent?.kindOf(ReflectionKind.Module)) modules.set(reflection.name, reflection.parent);
  };
  /** @param {ReflectionType} type */
  const reflection = ({ declaration }) => {
    const signatures = declaration.signatures ?? [];
    const parts = [...(declaration.children ?? []), ...signatures, ...signatures.flatMap((each) => each.parameters)];
    for (const part of parts) part?.type?.visit(visitor);
  };
  const visitor = makeRecursiveVisitor({ reference, reflection });
  type?.visit(visitor);
  /** @param {string} name */
  const link = (name) => (modules.has(name) ? `{@link ${entryPointOf(modules.get(name))} ${name}}` : name);
  return String(type).replace(/\w+/g, link);
}

/** @param {DeclarationReflection | ParameterReflection} item A member or a parameter. */
function descriptionOf(item) {
  const items = [...textOf(item.parent?.comment?.summary).matchAll(MEMBER_ITEM)];
  return items.find(([, name]) => name === item.name)?.[2] ?? textOf(item.comment?.summary);
}

/** @param {DeclarationReflection | ParameterReflection} item A property or a parameter. */
function fieldOf(item, prefix = '') {
  const text = descriptionOf(item);
  return {
    name: prefix + item.name,
    type: linkedType(item.type),
    default: text.match(DEFAULT)?.[1] ?? (item.flags.isOptional ? 'none' : ''),
    description: text.replace(DEFAULT, ''),
  };
}

/** @param {DeclarationReflection} type */
function propertiesOf(type) {
  return type.getChildrenByKind(ReflectionKind.Property).filter(({ flags }) => !flags.isExternal);
}

/**
 * Returns the row of a parameter. The properties of an `options` object follow in rows of their own.
 * @param {ParameterReflection} parameter
 */
function parameterFields(parameter) {
  const { name, type } = parameter;
  const options = name === 'options' && type?.type === 'reference' ? type.reflection : undefined;
  const properties = options?.isDeclaration() ? propertiesOf(options).map((each) => fieldOf(each, 'options.')) : [];
  return properties.length > 0 ? properties : [fieldOf(parameter)];
}

/**
 * The compiler adds `...args` to the declaration of a function that counts its `arguments`.
 * @param {SignatureReflection} signature
 */
const parametersOf = (signature) => (signature.parameters ?? []).filter(({ flags }) => !flags.isRest);

/**
 * @param {ParameterReflection} parameter
 * @param {(type: SomeType | undefined) => string} format
 */
const parameterText = ({ name, flags, type }, format) => `${name}${flags.isOptional ? '?' : ''}: ${format(type)}`;

/** @param {SignatureReflection} signature */
function signatureText(signature) {
  const isConstructor = signature.kindOf(ReflectionKind.ConstructorSignature);
  const list = parametersOf(signature).map((each) => parameterText(each, String));
  const [start, end] = isConstructor ? [`new ${signature.name}(`, ')'] : [`${signature.name}(`, `): ${signature.type}`];
  const line = start + list.join(', ') + end;
  return line.length <= MAX_SIGNATURE_WIDTH ? line : [start, ...list.map((each) => `  ${each},`), end].join('\n');
}

/** @param {SignatureReflection[]} signatures The last overload is the most general one. */
function callOf(signatures = []) {
  const signature = signatures.at(-1);
  assert(signature, 'expected a function with a signature');
  /** @param {`@${string}`} name */
  const tags = (name) => signature.comment?.getTags(name).map(({ content }) => textOf(content)) ?? [];
  const hasResult = signature.kindOf(ReflectionKind.CallSignature) && String(signature.type) !== 'void';
  return {
    signature: signatures.map(signatureText).join('\n'),
    description: textOf(signature.comment?.summary),
    parameters: parametersOf(signature).flatMap(parameterFields),
    returns: hasResult ? { type: linkedType(signature.type), description: tags('@returns').join('') } : null,
    errors: tags('@throws'),
    example: tags('@example').join('\n\n'),
  };
}

/** @param {DeclarationReflection} item */
function classOf(item) {
  /** @param {DeclarationReflection} member */
  const isOwn = ({ flags }) => !flags.isInherited && !flags.isExternal;
  const methods = item.getChildrenByKind(ReflectionKind.Method).filter(isOwn);
  const base = item.extendedTypes?.[0];
  const isError = base !== undefined;
  const call = isError ? undefined : callOf(item.getChildrenByKind(ReflectionKind.Constructor)[0].signatures);
  return {
    ...call,
    kind: isError ? 'error' : 'class',
    description: `${textOf(item.comment?.summary)}\n\n${call?.description ?? ''}`,
    base: isError ? linkedType(base) : '',
    properties: propertiesOf(item)
      .filter(isOwn)
      .map((each) => fieldOf(each)),
    methods: methods.map(({ name, signatures }) => ({ name, kind: 'function', ...callOf(signatures) })),
  };
}

/** @param {DeclarationReflection} item */
function typeOf(item) {
  /** @param {DeclarationReflection} method */
  const methodField = (method) => {
    const signature = method.signatures?.at(-1);
    assert(signature, `${method.name}: expected a signature`);
    const parameters = parametersOf(signature).map((each) => parameterText(each, linkedType));
    return { ...fieldOf(method), type: `(${parameters.join(', ')}) => ${signature.type}` };
  };
  const methods = item.getChildrenByKind(ReflectionKind.Method).filter(({ flags }) => !flags.isInherited);
  return {
    kind: 'type',
    description: textOf(item.comment?.summary).replace(MEMBER_ITEM, ''),
    base: item.extendedTypes ? linkedType(item.extendedTypes[0]) : '',
    definition: item.type ? linkedType(item.type) : '',
    properties: [...propertiesOf(item).map((each) => fieldOf(each)), ...methods.map(methodField)],
  };
}

/** @param {DeclarationReflection} item */
function entryOf(item) {
  if (item.kindOf(ReflectionKind.Function)) return { name: item.name, kind: 'function', ...callOf(item.signatures) };
  return { name: item.name, ...(item.kindOf(ReflectionKind.Class) ? classOf(item) : typeOf(item)) };
}

const application = await Application.bootstrap({
  entryPoints: Object.values(manifest.exports).map((conditions) => join(root, conditions.default.types)),
  tsconfig: join(import.meta.dirname, 'tsconfig.json'),
  // `scripts/lint tsc` checks the declarations. The types of React and the AI SDK are not installed here.
  skipErrorChecking: true,
  excludeExternals: true,
  sort: ['source-order'],
  readme: 'none',
  disableGit: true,
  disableSources: true,
  logLevel: 'Error',
});
const project = await application.convert();
assert(project?.children, 'TypeDoc found no entry points');
const modules = project.children.map((module) => [entryPointOf(module), module.children?.map(entryOf)]);
console.log(JSON.stringify(Object.fromEntries(modules)));
