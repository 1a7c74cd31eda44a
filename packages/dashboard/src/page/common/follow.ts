// Streams of the page's server, followed while somebody looks. A browser has six connections to one server for all of
// its tabs, so a hidden tab gives its own back.
import type { Refusal } from '../../server/wire.js';
import { Refused, ask, gone } from './ask.js';
import { pageClock } from './clock.js';

const retryMs = 1_000;

export type Listener = {
  readonly onOpen: () => void;
  readonly onMessage: (json: string) => void;
  /** There is no connection; a new one is tried until the address turns out to be an old one. */
  readonly onLost: (reason: Refused) => void;
};

/**
 * Hands on the JSON of each message of a stream of server-sent events. `getPath` is asked at each connection: a browser
 * that connects again by itself would begin where it did at first. Gives what ends it.
 */
export function follow(pathOf: () => string, listener: Listener): () => void {
  return whileSeen(() => {
    let source: EventSource;
    let retry: ReturnType<typeof pageClock.setTimer> | undefined;
    let isOpen = false;
    let isOver = false;
    const end = (): void => {
      isOver = true;
      retry?.cancel();
      source.close();
    };
    // A browser does not tell what it was answered.
    const explain = async (): Promise<void> => {
      const reason = await reasonOfLoss();
      if (reason === undefined || isOpen || isOver) return;
      listener.onLost(reason);
      if (reason.id === 'E_USAGE') end();
    };
    const connect = (): void => {
      let refusal: Refused | undefined;
      let wasOpen = false;
      source = new EventSource(pathOf());
      source.onopen = () => {
        wasOpen = isOpen = true;
        listener.onOpen();
      };
      source.onmessage = ({ data }: MessageEvent<string>) => listener.onMessage(data);
      source.addEventListener('refusal', ({ data }: MessageEvent<string>) => {
        refusal = new Refused(JSON.parse(data) as Refusal);
      });
      source.onerror = () => {
        source.close();
        isOpen = false;
        retry = pageClock.setTimer(retryMs, connect);
        if (refusal !== undefined) listener.onLost(refusal);
        // A stream that only breaks off mostly goes on at the next attempt.
        else if (!wasOpen) void explain();
      };
    };
    connect();
    return end;
  });
}

/** Undefined where the server answers again. It refuses an address from before the last start of the cluster. */
async function reasonOfLoss(): Promise<Refused | undefined> {
  try {
    await ask('api/v1/status');
    return undefined;
  } catch (error) {
    return error instanceof Refused ? error : gone();
  }
}

/** Begins whenever the tab is shown, and ends what `start` gives whenever it is hidden. */
export function whileSeen(begin: () => () => void): () => void {
  let end: (() => void) | undefined;
  const look = (): void => {
    end?.();
    end = document.hidden ? undefined : begin();
  };
  look();
  document.addEventListener('visibilitychange', look);
  return () => {
    end?.();
    document.removeEventListener('visibilitychange', look);
  };
}
