// Who owns which fields of an object, by the rules of server-side apply. Lists belong to one manager as a whole, which
// is coarser than Kubernetes, and enough where Helm alone writes them.

const isMap = (value) => value !== null && typeof value === 'object' && !Array.isArray(value);
const same = (one, other) => JSON.stringify(one) === JSON.stringify(other);

/** Paths of what an object says, each as a list of keys, without what names the object. */
function pathsOf(value, path = []) {
  if (!isMap(value) || (path.length > 0 && Object.keys(value).length === 0)) return [path];
  return Object.entries(value)
    .filter(([key]) => path.length > 0 || ['metadata', 'spec', 'data', 'stringData'].includes(key))
    .filter(([key]) => path.length !== 1 || path[0] !== 'metadata' || ['labels', 'annotations'].includes(key))
    .flatMap(([key, child]) => pathsOf(child, [...path, key]));
}
const valueAt = (object, path) => path.reduce((inner, key) => inner?.[key], object);

function setAt(object, path, value) {
  const parent = path.slice(0, -1).reduce((inner, key) => (inner[key] ??= {}), object);
  if (value === undefined) delete parent[path.at(-1)];
  else parent[path.at(-1)] = value;
}

const fieldsOf = (paths) => {
  const fields = {};
  for (const path of paths)
    setAt(
      fields,
      path.map((key) => `f:${key}`),
      {},
    );
  return fields;
};
const ownedIn = (fields, path = []) => {
  const inner = Object.entries(fields);
  if (inner.length === 0) return [path];
  return inner.flatMap(([key, child]) => ownedIn(child, [...path, key.slice(2)]));
};
const owned = (entry) => ownedIn(entry.fieldsV1).filter((path) => path.length > 0);
const without = (entry, path) => ({ ...entry, fieldsV1: fieldsOf(owned(entry).filter((one) => !same(one, path))) });

/** `managers` after `writer` has written `paths`; nobody else owns `taken` any more. */
function written(managers, writer, paths, taken) {
  const isWriter = (one) => ['manager', 'operation', 'subresource'].every((key) => one[key] === writer[key]);
  const others = managers.filter((one) => !isWriter(one)).map((one) => taken.reduce(without, one));
  const own = { apiVersion: writer.apiVersion, fieldsType: 'FieldsV1', ...writer, fieldsV1: fieldsOf(paths) };
  return [...others, own].filter((one) => owned(one).length > 0);
}

/** `next`, which `writer` made of `live` by an update: it takes every field that it changed. */
export function updated(live, next, writer) {
  const managers = live.metadata.managedFields ?? [];
  const changed = pathsOf(next).filter((path) => !same(valueAt(live, path), valueAt(next, path)));
  const before = managers.find((one) => one.manager === writer.manager && one.operation === writer.operation);
  const kept = (before ? owned(before) : []).filter((path) => !changed.some((one) => same(one, path)));
  next.metadata.managedFields = written(managers, writer, [...kept, ...changed], changed);
  return next;
}

/** `live` after `writer` has applied `wanted`, or {conflicts}, where others own fields that it says otherwise. */
export function applied(live, wanted, writer, force) {
  const managers = live.metadata.managedFields ?? [];
  const paths = pathsOf(wanted);
  const others = managers.filter((one) => one.manager !== writer.manager || one.operation !== writer.operation);
  const conflicts = others.flatMap((one) =>
    owned(one)
      .filter((path) => paths.some((said) => same(said, path)) && !same(valueAt(live, path), valueAt(wanted, path)))
      .map((path) => ({ by: one, path })),
  );
  if (conflicts.length > 0 && !force) return { conflicts };
  const next = structuredClone(live);
  const before = managers.find((one) => !others.includes(one));
  for (const path of before ? owned(before) : []) {
    const left = !others.some((one) => owned(one).some((its) => same(its, path)));
    if (left && valueAt(wanted, path) === undefined) setAt(next, path, undefined);
  }
  for (const path of paths) setAt(next, path, valueAt(wanted, path));
  next.metadata.managedFields = written(
    managers,
    writer,
    paths,
    conflicts.map((one) => one.path),
  );
  return { next };
}

/** What Kubernetes says of conflicts. */
export const told = (conflicts) =>
  `Apply failed with ${conflicts.length} conflict${conflicts.length > 1 ? 's' : ''}: ${conflicts
    .map(({ by, path }) => {
      const part = by.subresource ? ` with subresource "${by.subresource}"` : '';
      return `conflict with "${by.manager}"${part} using ${by.apiVersion}: .${path.join('.')}`;
    })
    .join('\n')}`;
