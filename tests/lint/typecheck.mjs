// node tests/lint/typecheck.mjs FILE...: type-checks these files with the options in tsconfig.json. Unlike tsc, it
// reports nothing in the files that they import, such as the test harness. Those only provide inferred types.
import { join } from 'node:path';
import ts from 'typescript';

const files = process.argv.slice(2);
const configPath = join(import.meta.dirname, 'tsconfig.json');
const configFile = ts.readJsonConfigFile(configPath, ts.sys.readFile);
const config = ts.parseJsonSourceFileConfigFileContent(configFile, ts.sys, import.meta.dirname, {}, configPath);

// The result must not depend on whether the packages of the end-to-end tests are installed.
const testPackages = join(import.meta.dirname, '../node_modules');
/** @param {string} path */
const directoryExists = (path) => path !== testPackages && ts.sys.directoryExists(path);
const host = { ...ts.createCompilerHost(config.options), directoryExists };

const program = ts.createProgram(files, config.options, host);
const sources = files.flatMap((path) => program.getSourceFile(path) ?? []);
const diagnostics = [
  ...ts.getConfigFileParsingDiagnostics(config),
  ...program.getOptionsDiagnostics(), // these include the files that cannot be read
  ...program.getGlobalDiagnostics(),
  ...sources.flatMap((source) => program.getSyntacticDiagnostics(source)),
  ...sources.flatMap((source) => program.getSemanticDiagnostics(source)),
];
process.stdout.write(ts.formatDiagnostics(diagnostics, host));
process.exitCode = diagnostics.length > 0 ? 1 : 0;
