// What both kinds of soak test print and save.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const printRow = (cells) => console.log(cells.map((cell) => String(cell).padStart(14)).join(''));

/** The logs then include each node's shutdown, and are also saved after an interrupt. */
export function saveLogsOnExit(nodes, folder) {
  process.on('exit', () => {
    for (const node of nodes) writeFileSync(join(folder, `${node.config.node.name}.log`), node.log);
  });
}
