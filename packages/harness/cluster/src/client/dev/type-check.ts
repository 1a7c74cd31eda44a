// Type-checks a component alongside its build, by running tsc on the same sources in a child
// process. Writes nothing to the working tree.
import type { ChildProcess } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { dirname, join } from 'node:path';
import { errorMessage, findPackages, startProcess } from '@corral/kit';
import { makeTempDir } from '@corral/kit/temporary';
import { locateSource, resolveDevTool } from './build.js';
import type { BuildProblem } from './build.js';
import type { Component } from '../../model/installation/components.js';

export type TypeReport =
  | { readonly state: 'checked'; readonly problems: readonly BuildProblem[] }
  /** A later check replaced this one. */
  | { readonly state: 'canceled' }
  // tsc could not check the sources. `why` is the error message.
  | { readonly state: 'failed'; readonly why: string };

const linePattern = /^(.+?)\((\d+),(\d+)\): error (TS\d+: .*)$/;

/** Type-checks components with tsc. Checks after the first are incremental, and therefore faster. */
export class TypeChecker {
  readonly #components: readonly Component[];
  readonly #tree: string;
  readonly #tempDir: string;
  readonly #isAwaited: boolean;
  #running: ChildProcess | undefined;

  /** Set `isAwaited` if the caller waits for the result. Otherwise tsc runs at a lower priority. */
  constructor(
    components: Component | readonly Component[],
    tree: string,
    options: { readonly isAwaited: boolean },
  ) {
    this.#isAwaited = options.isAwaited;
    this.#components = [components].flat();
    this.#tree = tree;
    this.#tempDir = makeTempDir();
  }

  /** Runs tsc and returns its report. First cancels any check that is still running. */
  async check(): Promise<TypeReport> {
    this.cancel();
    try {
      return await this.#run();
    } catch (error) {
      return { state: 'failed', why: errorMessage(error) };
    }
  }

  cancel(): void {
    this.#running?.kill();
  }

  [Symbol.dispose](): void {
    this.cancel();
    rmSync(this.#tempDir, { recursive: true, force: true });
  }

  async #run(): Promise<TypeReport> {
    const compiler = join(
      dirname(resolveDevTool('typescript/package.json', this.#tree)),
      'bin',
      'tsc',
    );
    const typeRoot = dirname(dirname(resolveDevTool('@types/node/package.json', this.#tree)));
    const project = join(this.#tempDir, 'tsconfig.json');
    writeFileSync(project, JSON.stringify(this.#createTsconfig(typeRoot)));
    const args = [compiler, '-p', project, '--pretty', 'false'];
    const { child, exited } = startProcess([process.execPath, ...args], {
      cwd: this.#tree,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#running = child;
    if (child.pid !== undefined && !this.#isAwaited) {
      setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
    }
    let text = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
    }
    const { code } = await exited;
    if (this.#running === child) this.#running = undefined;
    return code === null ? { state: 'canceled' } : parseReport(text, code);
  }

  #createTsconfig(typeRoot: string): unknown {
    const packagePaths = [...findPackages(this.#tree)].map(
      ([name, dir]) => [`@corral/${name}`, [join(this.#tree, dir, 'src/index.ts')]] as const,
    );
    return {
      extends: join(this.#tree, 'tsconfig.base.json'),
      compilerOptions: {
        noEmit: true,
        composite: false,
        declaration: false,
        declarationMap: false,
        sourceMap: false,
        incremental: true,
        tsBuildInfoFile: join(this.#tempDir, 'tsbuildinfo'),
        skipLibCheck: true,
        types: ['node'],
        typeRoots: [typeRoot],
        paths: {
          '@corral/kit/testing': [join(this.#tree, 'packages/kit/src/testing/index.ts')],
          ...Object.fromEntries(packagePaths),
        },
      },
      files: this.#components.map(({ entry }) => locateSource(this.#tree, entry)),
    };
  }
}

function parseReport(text: string, code: number): TypeReport {
  const problems = text.split('\n').flatMap((line): readonly BuildProblem[] => {
    const [, file = '', row, column, message = ''] = linePattern.exec(line) ?? [];
    return row === undefined ? [] : [{ file, line: Number(row), column: Number(column), message }];
  });
  if (code === 0 || problems.length > 0) return { state: 'checked', problems };
  return { state: 'failed', why: text.trim().split('\n')[0] ?? `tsc exited with ${code}` };
}
