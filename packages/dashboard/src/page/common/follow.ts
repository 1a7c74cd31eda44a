// Subscribes to server-sent events while the tab is visible. A browser allows six connections per
// server across all tabs, so a hidden tab closes its streams.
import type { Refusal } from '../../server/wire.js';
import { Refused, ask, gone } from './ask.js';
import { pageClock } from './clock.js';

const retryMs = 1_000;

export type Listener = {
  readonly onOpen: () => void;
  readonly onMessage: (json: string) => void;
  /**
   * Called when there is no connection. Reconnection attempts continue, unless the URL turns out to
   * be outdated.
   */
  readonly onLost: (reason: Refused) => void;
};

/**
 * Passes the JSON of each server-sent event to `listener`, and returns a function that
 * unsubscribes. `getPath` is called for every connection, because the browser's automatic
 * reconnection would restart the stream at its original position.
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
    // EventSource does not expose the error response, so a separate request finds the reason.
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
        // An interrupted stream usually resumes on the next attempt, so only a failure to connect
        // is reported.
        else if (!wasOpen) void explain();
      };
    };
    connect();
    return end;
  });
}

/**
 * Requests the status to find out why a stream cannot connect. Returns undefined if the server
 * responds normally. The server rejects a URL from before the cluster's last start.
 */
async function reasonOfLoss(): Promise<Refused | undefined> {
  try {
    await ask('api/v1/status');
    return undefined;
  } catch (error) {
    return error instanceof Refused ? error : gone();
  }
}

/**
 * Calls `start` whenever the tab becomes visible, and the cleanup function that it returned
 * whenever the tab is hidden.
 */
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
