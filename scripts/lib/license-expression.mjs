// node scripts/lib/license-expression.mjs SBOM...: prints one SPDX expression that covers the program and all
// components in these CycloneDX files. packaging/licenses.txt describes the form of the expressions that it joins.
import { readFileSync } from 'node:fs';

/** @param {{ name: string, licenses?: { expression?: string }[] }} component */
function termsOf({ name, licenses }) {
  const expression = licenses?.[0]?.expression;
  if (!expression) throw new Error(`${name}: expected a license in the SBOM, found none; build the tarball again`);
  return expression.split(' AND ');
}

const sboms = process.argv.slice(2).map((path) => JSON.parse(readFileSync(path, 'utf8')));
const own = sboms.flatMap(({ metadata }) => termsOf(metadata.component));
const bundled = sboms.flatMap(({ components }) => components.flatMap(termsOf)).sort();
console.log([...new Set([...own, ...bundled])].join(' AND '));
