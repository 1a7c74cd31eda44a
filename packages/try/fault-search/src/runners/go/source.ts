// Reads the Go source that a failure refers to. It works on lines, and assumes gofmt's layout.
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { tryOrUndefined } from '@corral/kit';
import { readProjectFile } from '../files.js';
import { toSourceLocation } from '../toolchain.js';
import type { SourceLocation } from '../toolchain.js';

export type SourceRoots = {
  /** The directory of the Go package. */
  readonly directory: string;
  /** The directory of the user's command. */
  readonly cwd: string;
};

/** A location as Go prints it. */
export type PrintedLocation = { readonly file: string; readonly line: number };

export type SourceLine = {
  /** All lines of the file, with comments removed and string literals emptied. */
  readonly code: readonly string[];
  /** The zero-based index of this line in `code`. */
  readonly index: number;
};

const commentOrLiteral = /\/\/.*|\/\*[^]*?\*\/|`[^`]*`|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])+'/g;
/** The source files of each module, by its root directory. */
const moduleFiles = new Map<string, readonly string[]>();
/** The result of `readCode` for each file. A goroutine dump refers to the same files many times. */
const codeByPath = new Map<string, readonly string[]>();

export function resolveLocation(
  location: PrintedLocation | undefined,
  roots: SourceRoots,
): SourceLocation {
  if (location === undefined) return {};
  const file = resolveFile(location.file, roots) ?? location.file;
  return toSourceLocation(file, location.line, roots.cwd);
}

/** Reads the source file at a location. Returns undefined if the file cannot be read or has no such line. */
export function readSourceLine(
  { file, line }: PrintedLocation,
  roots: SourceRoots,
): SourceLine | undefined {
  const path = resolveFile(file, roots);
  if (path === undefined) return undefined;
  const code = codeByPath.get(path) ?? readCode(path);
  codeByPath.set(path, code);
  return line >= 1 && line <= code.length ? { code, index: line - 1 } : undefined;
}

/**
 * Whether the Go module has any code outside its test files. If not, the application's code must be in the test
 * files.
 */
export function hasApplicationCode({ directory }: SourceRoots): boolean {
  return listModuleFiles(findModuleRoot(directory) ?? directory).length > 0;
}

export function listTestFiles(directory: string): string[] {
  return readdirSync(directory)
    .filter((file) => /^[^._].*_test\.go$/.test(file))
    .map((file) => join(directory, file));
}

/** Replaces comments and literals with spaces, so that every other character keeps its offset. */
export function blankCommentsAndLiterals(source: string): string {
  return source.replace(commentOrLiteral, (token) => token.replace(/[^\n]/g, ' '));
}

/** Returns the index of the line that closes the brackets which the line at `start` opens. */
export function findStatementEnd(code: readonly string[], start: number): number {
  let depth = 0;
  for (let index = start; index < code.length; index += 1) {
    for (const bracket of code[index]?.match(/[(){}]/g) ?? []) {
      depth = Math.max(0, depth + ('({'.includes(bracket) ? 1 : -1));
    }
    if (depth === 0) return index;
  }
  return code.length - 1;
}

/**
 * Finds the source file for a path that Go printed. The path is often incomplete: log entries have only the file
 * name, and with -trimpath, stack frames have the import path.
 */
function resolveFile(file: string, { directory }: SourceRoots): string | undefined {
  const path = isAbsolute(file) ? file : join(directory, basename(file));
  if (existsSync(path)) return path;
  // Search the rest of the module. The file may be in another package, such as a shared conformance suite.
  const root = isAbsolute(file) ? undefined : findModuleRoot(directory);
  const matches =
    root === undefined
      ? []
      : listModuleFiles(root).filter((other) => basename(other) === basename(file));
  return matches.length === 1 ? matches[0] : undefined;
}

function findModuleRoot(directory: string): string | undefined {
  if (existsSync(join(directory, 'go.mod'))) return directory;
  return dirname(directory) === directory ? undefined : findModuleRoot(dirname(directory));
}

function listModuleFiles(root: string): readonly string[] {
  const files = moduleFiles.get(root) ?? listImportableFiles(root);
  moduleFiles.set(root, files);
  return files;
}

function listImportableFiles(directory: string): readonly string[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
      const path = join(directory, entry.name);
      if (!entry.isDirectory()) return /(?<!_test)\.go$/.test(path) ? path : [];
      return /^([._]|(vendor|node_modules|testdata)$)/.test(entry.name)
        ? []
        : listImportableFiles(path);
    });
  } catch {
    return [];
  }
}

/**
 * Returns the lines of a Go file, with comments removed and literals emptied. An unreadable file has no lines:
 * the source only adds detail to a result, so a read error must not end the search.
 */
function readCode(path: string): readonly string[] {
  const code = tryOrUndefined(() => readProjectFile(path).toString())?.replace(
    commentOrLiteral,
    (token) => (token.startsWith('/') ? '' : '""') + token.replace(/[^\n]/g, ''),
  );
  return code?.split('\n').map((line) => line.trimEnd()) ?? [];
}
