// The page's only request, which sends the text to the server for checking.
import type { CheckResponse } from '../check-response.js';
import { textBytesMax, tooLargeMessage } from '../limits.js';

/**
 * Sends the text to the server and returns its findings and plan. Rejects with an error meant for
 * the user, or with the signal's reason if it is aborted.
 */
export async function requestCheck(text: string, signal: AbortSignal): Promise<CheckResponse> {
  if (new Blob([text]).size > textBytesMax) throw new Error(tooLargeMessage);
  let response: Response;
  try {
    const headers = { 'content-type': 'text/plain; charset=utf-8' };
    response = await fetch('check', { method: 'POST', headers, body: text, signal });
  } catch (error) {
    signal.throwIfAborted();
    throw new Error('The validator is not responding: restart it, then edit the text to retry', {
      cause: error,
    });
  }
  if (response.ok) return (await response.json()) as CheckResponse;
  const { message } = (await response.json()) as { readonly message: string };
  throw new Error(message);
}
