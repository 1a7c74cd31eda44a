// Runs shell commands one at a time, and prints each with its output as a terminal would.
import { spawn } from 'node:child_process';
import { once } from 'node:events';

export class ShellSession {
  /** The exit code of the command that failed, or 0. */
  exitCode = 0;
  readonly #cwd: string;
  readonly #environment: NodeJS.ProcessEnv;
  readonly #abortController = new AbortController();
  #processGroupId: number | undefined;

  constructor(cwd: string, environment: NodeJS.ProcessEnv) {
    this.#cwd = cwd;
    this.#environment = environment;
  }

  /** Returns the command's stdout. Rejects if it fails. */
  async run(command: string): Promise<string> {
    const { signal } = this.#abortController;
    signal.throwIfAborted();
    const { code, output } = await this.#spawn(command);
    signal.throwIfAborted();
    if (code === 0) return output;
    this.exitCode = code;
    throw new Error(`exited with ${code}: ${command}`);
  }

  /** Runs even if the session was interrupted. */
  async runCleanup(command: string): Promise<void> {
    const { code } = await this.#spawn(command);
    if (code !== 0) this.exitCode ||= code;
  }

  interrupt(): void {
    this.exitCode = 130;
    this.#abortController.abort(new Error('interrupted; cleaning up'));
    if (this.#processGroupId !== undefined) process.kill(-this.#processGroupId, 'SIGINT');
  }

  async #spawn(command: string): Promise<{ readonly code: number; readonly output: string }> {
    process.stdout.write(`$ ${command}\n`);
    // Use a separate process group, so that Ctrl-C reaches the command only once, through `interrupt`.
    const child = spawn('sh', ['-c', command], {
      cwd: this.#cwd,
      env: this.#environment,
      detached: true,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.#processGroupId = child.pid;
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      output += text;
      process.stdout.write(text);
    });
    const [code] = (await once(child, 'close')) as [number | null];
    this.#processGroupId = undefined;
    return { code: code ?? 1, output: output.trim() };
  }
}
