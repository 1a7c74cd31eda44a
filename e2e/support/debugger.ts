// A debugger for tests. Like Chrome and VS Code, it speaks the Chrome DevTools Protocol, and finds
// the lines of the TypeScript sources in the source map that the program announces.
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import type { SourceMapPayload } from 'node:module';
import { pathToFileURL } from 'node:url';
import { WebSocket } from 'ws';

type Script = {
  readonly scriptId: string;
  readonly endLine: number;
  readonly sourceMapURL: string;
};
type Message = {
  readonly id?: number;
  readonly method?: string;
  readonly params?: unknown;
  readonly result?: unknown;
  readonly error?: unknown;
};

export class Debugger {
  readonly #socket: WebSocket;
  /** Emits responses under their ID, and events under their method. */
  readonly #messages = new EventEmitter();
  #bundle: Script | undefined;
  #lastId = 0;

  private constructor(socket: WebSocket) {
    this.#socket = socket;
    socket.on('message', (data: Buffer) => {
      const message = JSON.parse(data.toString()) as Message;
      this.#messages.emit(message.method ?? String(message.id), message);
    });
    this.#messages.on('Debugger.scriptParsed', ({ params }: { readonly params: Script }) => {
      if (params.sourceMapURL.startsWith('data:')) this.#bundle = params;
    });
  }

  static async attach(url: string): Promise<Debugger> {
    const socket = new WebSocket(url);
    await once(socket, 'open');
    const client = new Debugger(socket);
    await client.#send('Debugger.enable');
    return client;
  }

  /**
   * Sets a breakpoint on the first line of `file` that contains `text`, and runs `trigger`. Once the
   * program is paused there, returns the value of `expression`.
   */
  async breakAt(
    file: string,
    text: string,
    trigger: () => unknown,
    expression: string,
  ): Promise<unknown> {
    const { breakpointId } = await this.#send<{ readonly breakpointId: string }>(
      'Debugger.setBreakpoint',
      { location: this.#locate(file, text) },
    );
    const paused = once(this.#messages, 'Debugger.paused');
    trigger();
    const [{ params }] = (await paused) as [{ params: { callFrames: [{ callFrameId: string }] } }];
    await this.#send('Debugger.removeBreakpoint', { breakpointId });
    const { result } = await this.#send<{ readonly result: { readonly value: unknown } }>(
      'Debugger.evaluateOnCallFrame',
      { callFrameId: params.callFrames[0].callFrameId, expression },
    );
    return result.value;
  }

  async evaluate(expression: string): Promise<unknown> {
    const { result } = await this.#send<{ readonly result: { readonly value: unknown } }>(
      'Runtime.evaluate',
      { expression, returnByValue: true },
    );
    return result.value;
  }

  async resume(): Promise<void> {
    await this.#send('Debugger.resume');
  }

  [Symbol.dispose](): void {
    this.#socket.terminate();
  }

  #locate(file: string, text: string): { readonly scriptId: string; readonly lineNumber: number } {
    const { scriptId, endLine, sourceMapURL } = this.#bundle ?? assert.fail('no source map');
    const json = Buffer.from(sourceMapURL.slice(sourceMapURL.indexOf(',')), 'base64').toString();
    const map = new SourceMap(JSON.parse(json) as SourceMapPayload);
    const source = pathToFileURL(file).href;
    const sourceLine = readFileSync(file, 'utf8')
      .split('\n')
      .findIndex((line) => line.includes(text));
    for (let lineNumber = 0; lineNumber <= endLine; lineNumber++) {
      const entry = map.findEntry(lineNumber, Infinity);
      if (!('originalSource' in entry) || entry.originalSource !== source) continue;
      if (entry.originalLine === sourceLine) return { scriptId, lineNumber };
    }
    return assert.fail(`the source map has no line of ${file} with ${text}`);
  }

  async #send<Result>(method: string, params = {}): Promise<Result> {
    const id = ++this.#lastId;
    this.#socket.send(JSON.stringify({ id, method, params }));
    const [{ result, error }] = (await once(this.#messages, String(id))) as [Message];
    assert.equal(error, undefined);
    return result as Result;
  }
}
