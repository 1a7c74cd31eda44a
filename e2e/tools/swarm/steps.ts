// Runs shell commands one at a time, and prints each with its output as a terminal would.
import { spawn } from 'node:child_process';
import { once } from 'node:events';

export class Steps {
  /** The exit code of the command that failed, or 0. */
  exitCode = 0;
  readonly #folder: string;
  readonly #environment: NodeJS.ProcessEnv;
  readonly #interrupted = new AbortController();
  #group: number | undefined;

  constructor(folder: string, environment: NodeJS.ProcessEnv) {
    this.#folder = folder;
    this.#environment = environment;
  }

  /** Runs a shell command and returns its stdout. Rejects if it fails. */
  async run(line: string): Promise<string> {
    const { signal } = this.#interrupted;
    signal.throwIfAborted();
    const { code, output } = await this.#shell(line);
    signal.throwIfAborted();
    if (code === 0) return output;
    this.exitCode = code;
    throw new Error(`exited with ${code}: ${line}`);
  }

  /** Runs a command even after a failure or an interruption. */
  async last(line: string): Promise<void> {
    const { code } = await this.#shell(line);
    if (code !== 0) this.exitCode ||= code;
  }

  interrupt(): void {
    this.exitCode = 130;
    this.#interrupted.abort(new Error('interrupted; cleaning up'));
    if (this.#group !== undefined) process.kill(-this.#group, 'SIGINT');
  }

  async #shell(line: string): Promise<{ readonly code: number; readonly output: string }> {
    process.stdout.write(`$ ${line}\n`);
    // Use a separate process group, so that Ctrl-C reaches the command only once, through `interrupt`.
    const child = spawn('sh', ['-c', line], {
      cwd: this.#folder,
      env: this.#environment,
      detached: true,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.#group = child.pid;
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      output += text;
      process.stdout.write(text);
    });
    const [code] = (await once(child, 'close')) as [number | null];
    this.#group = undefined;
    return { code: code ?? 1, output: output.trim() };
  }
}
