// Extracts code blocks and files from a guide's Markdown.
const codeBlock = /^( *)```(\w+)\n([^]*?)^\1```$/gm;

/** Returns `{ language, code }` for each fenced code block. */
export function blocksOf(text) {
  return [...text.matchAll(codeBlock)].map(([, indent, language, code]) => ({
    language,
    code: code.replace(RegExp(`^${indent}`, 'gm'), ''),
  }));
}

/** Returns the files that a guide introduces with "Save this as", as a map from path to content. */
export function filesOf(text) {
  const introductions = [...text.matchAll(/Save\s+this\s+as\s+`([\w./]+)`/g)];
  return new Map(introductions.map(({ 1: name, index }) => [name, blocksOf(text.slice(index))[0].code]));
}
