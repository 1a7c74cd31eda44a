// Parses the progress stream that the Docker daemon sends during an image operation. The stream has
// one JSON object per line, and chunks may end mid-line. An object with an error means that the
// operation failed, even though the HTTP status was a success.
type ProgressMessage = {
  readonly stream?: string;
  readonly status?: string;
  /** Says what `aux` contains. */
  readonly id?: string;
  readonly aux?: unknown;
  readonly error?: string;
  /** Newer Docker daemons report an error only in this field. */
  readonly errorDetail?: { readonly message?: string };
};

/**
 * Reads a progress stream to its end, and calls `onMessage` with each message. Throws an Error with the
 * Docker daemon's message if the operation failed.
 */
export async function followProgress(
  response: NodeJS.ReadableStream,
  onMessage: (message: ProgressMessage) => void,
): Promise<void> {
  let partialLine = '';
  const handleLine = (text: string): void => {
    if (text.trim() === '') return;
    const message = JSON.parse(text) as ProgressMessage;
    onMessage(message);
    const error = message.error ?? message.errorDetail?.message;
    if (error !== undefined) throw new Error(error);
  };
  for await (const chunk of response) {
    const lines = (partialLine + String(chunk)).split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) handleLine(line);
  }
  handleLine(partialLine);
}
