// Subscribes to server-sent events while the tab is visible. A browser allows six connections per
// server across all tabs, so a hidden tab closes its streams.
import type { ErrorResponse } from '../../server/api-types.js';
import { ApiError, callApi, clusterGoneError, noResponseError, responseTimeoutMs } from './api.js';
import { browserClock } from './clock.js';

const retryMs = 1_000;

type StreamListener = {
  readonly onOpen?: () => void;
  readonly onMessage: (json: string) => void;
  /**
   * Called when the stream cannot connect or the server ends it with an error. Retries continue,
   * unless the server rejects the page's URL as outdated.
   */
  readonly onDisconnect: (reason: ApiError) => void;
};

/**
 * Passes the JSON of each server-sent event to `listener`, and returns a function that
 * unsubscribes. It reconnects with a fresh `getPath()`, because the browser's automatic
 * reconnection would reuse the first URL and replay old events.
 */
export function subscribe(getPath: () => string, listener: StreamListener): () => void {
  return whileVisible(() => {
    let source: EventSource;
    let retryTimer: ReturnType<typeof browserClock.setTimer> | undefined;
    let openTimer: typeof retryTimer;
    let isOpen = false;
    let isStopped = false;
    const stop = (): void => {
      isStopped = true;
      retryTimer?.cancel();
      openTimer?.cancel();
      source.close();
    };
    // EventSource does not expose the error response, so a separate request finds the reason.
    const reportFailure = async (): Promise<void> => {
      const reason = await diagnoseConnection();
      if (reason === undefined || isOpen || isStopped) return;
      listener.onDisconnect(reason);
      if (reason.id === 'E_USAGE') stop();
    };
    const connect = (): void => {
      let serverError: ApiError | undefined;
      let wasOpen = false;
      source = new EventSource(getPath());
      openTimer = browserClock.setTimer(responseTimeoutMs, () =>
        listener.onDisconnect(noResponseError()),
      );
      source.onopen = () => {
        wasOpen = isOpen = true;
        openTimer?.cancel();
        listener.onOpen?.();
      };
      source.onmessage = ({ data }: MessageEvent<string>) => listener.onMessage(data);
      source.addEventListener('refusal', ({ data }: MessageEvent<string>) => {
        serverError = new ApiError(JSON.parse(data) as ErrorResponse);
      });
      source.onerror = () => {
        openTimer?.cancel();
        source.close();
        isOpen = false;
        retryTimer = browserClock.setTimer(retryMs, connect);
        if (serverError !== undefined) listener.onDisconnect(serverError);
        // An interrupted stream usually resumes on the next attempt, so only a failure to connect
        // is reported.
        else if (!wasOpen) void reportFailure();
      };
    };
    connect();
    return stop;
  });
}

/**
 * Requests the status to find out why a stream cannot connect. Returns undefined if the server
 * responds normally. One possible cause is that the page's URL expired when the cluster restarted.
 */
async function diagnoseConnection(): Promise<ApiError | undefined> {
  try {
    await callApi('api/v1/status');
    return undefined;
  } catch (error) {
    return error instanceof ApiError ? error : clusterGoneError();
  }
}

/**
 * Calls `start` now if the tab is visible, and each time it becomes visible. `start` returns a
 * cleanup function, which is called when the tab is hidden.
 */
export function whileVisible(start: () => () => void): () => void {
  let stop: (() => void) | undefined;
  const onVisibilityChange = (): void => {
    stop?.();
    stop = document.hidden ? undefined : start();
  };
  onVisibilityChange();
  document.addEventListener('visibilitychange', onVisibilityChange);
  return () => {
    stop?.();
    document.removeEventListener('visibilitychange', onVisibilityChange);
  };
}
