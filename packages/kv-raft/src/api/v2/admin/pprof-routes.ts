// Serves Node's CPU profiles and heap snapshots under /debug/pprof/ (-enable-pprof). The paths
// match Go's, but the formats are Node's, and there are no goroutine, thread or lock profiles.
// A heap snapshot contains every key and value. So, unlike in etcd, all paths require root if auth
// is enabled.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Session } from 'node:inspector/promises';
import { pipeline } from 'node:stream/promises';
import { getHeapSnapshot } from 'node:v8';
import type { Clock } from '@corral/kit';
import type { RootAuthorizer } from '../../../auth/authorizer.js';
import { requireRoot } from '../auth/auth-routes.js';
import {
  plainTextType,
  sendMethodNotAllowed,
  sendPlainError,
  sendText,
} from '../http/responses.js';

type PprofOptions = {
  readonly gate: RootAuthorizer;
  readonly clock: Clock;
  readonly commandLine: readonly string[];
};

const pathPrefix = '/debug/pprof/';
/** The same default as in Go's net/http/pprof. */
const profileSecondsDefault = 30;
const profileSecondsMax = 300;
const samplingIntervalMicroseconds = 1_000;

const indexPage = `/debug/pprof/

profile?seconds=30    CPU profile of that time (open as .cpuprofile in Chrome's developer tools)
heap                  heap snapshot (.heapsnapshot); the server does not respond while it is taken
cmdline               command line
`;

export class PprofHandler {
  readonly #options: PprofOptions;
  /**
   * True while a CPU profile or heap snapshot is being taken. Only one may run at a time, because
   * they slow the server down and the process has a single profiler.
   */
  #isBusy = false;

  constructor(options: PprofOptions) {
    this.#options = options;
  }

  async handle(
    request: IncomingMessage,
    response: ServerResponse,
    path: string,
    query: string,
  ): Promise<void> {
    if (request.method !== 'GET') {
      sendMethodNotAllowed(response, 'GET');
      return;
    }
    if (!(await requireRoot(this.#options.gate, request, response))) return;
    switch (path.slice(pathPrefix.length)) {
      case '':
        sendText(response, 200, ['Content-Type', plainTextType], indexPage);
        return;
      case 'cmdline':
        sendText(
          response,
          200,
          ['Content-Type', plainTextType],
          this.#options.commandLine.join('\0'),
        );
        return;
      case 'profile':
        await this.#runExclusively(response, () => this.#sendCpuProfile(response, query));
        return;
      case 'heap':
        await this.#runExclusively(response, () => sendHeapSnapshot(response));
        return;
      default:
        sendPlainError(
          response,
          404,
          'Unknown profile: the available profiles are "profile" and "heap"\n',
        );
    }
  }

  async #runExclusively(response: ServerResponse, run: () => Promise<void>): Promise<void> {
    if (this.#isBusy) {
      sendPlainError(
        response,
        500,
        'Could not enable CPU profiling: cpu profiling already in use\n',
      );
      return;
    }
    this.#isBusy = true;
    try {
      await run();
    } finally {
      this.#isBusy = false;
    }
  }

  async #sendCpuProfile(response: ServerResponse, query: string): Promise<void> {
    const secondsParam = new URLSearchParams(query).get('seconds') ?? String(profileSecondsDefault);
    const seconds = /^\d{1,3}$/.test(secondsParam) ? Number(secondsParam) : 0;
    if (seconds < 1 || seconds > profileSecondsMax) {
      sendPlainError(response, 400, `seconds must be a number from 1 to ${profileSecondsMax}\n`);
      return;
    }
    const disconnect = new AbortController();
    response.once('close', () => disconnect.abort(new Error('the client disconnected')));
    const session = new Session();
    session.connect();
    try {
      await session.post('Profiler.enable');
      await session.post('Profiler.setSamplingInterval', {
        interval: samplingIntervalMicroseconds,
      });
      await session.post('Profiler.start');
      const { clock } = this.#options;
      await clock.sleep(seconds * 1_000, { signal: disconnect.signal }).catch(() => undefined);
      const { profile } = await session.post('Profiler.stop');
      if (disconnect.signal.aborted) return;
      sendText(response, 200, downloadHeaders('profile.cpuprofile'), JSON.stringify(profile));
    } finally {
      session.disconnect();
    }
  }
}

async function sendHeapSnapshot(response: ServerResponse): Promise<void> {
  response.writeHead(200, downloadHeaders('heap.heapsnapshot'));
  // If the client disconnects, `pipeline` destroys both streams, and there is no one to report the
  // error to.
  await pipeline(getHeapSnapshot(), response).catch(() => undefined);
}

function downloadHeaders(name: string): string[] {
  return [
    'Content-Type',
    'application/octet-stream',
    'Content-Disposition',
    `attachment; filename="${name}"`,
  ];
}
