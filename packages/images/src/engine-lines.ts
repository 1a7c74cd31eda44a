// Parses the progress stream that the Docker daemon sends during an image operation: one JSON
// object per line, split into arbitrary chunks. An object with an error means that the operation
// failed, even though the HTTP status was a success.
export type EngineLine = {
  readonly stream?: string;
  readonly status?: string;
  readonly error?: string;
  /** Newer Docker daemons report an error only in this field. */
  readonly errorDetail?: { readonly message?: string };
};

/**
 * Calls `onMessage` for each progress message. Throws an Error with the Docker daemon's message if
 * the operation failed.
 */
export async function followEngine(
  answer: NodeJS.ReadableStream,
  onLine: (line: EngineLine) => void,
): Promise<void> {
  let rest = '';
  const take = (text: string): void => {
    if (text.trim() === '') return;
    const line = JSON.parse(text) as EngineLine;
    onLine(line);
    const error = line.error ?? line.errorDetail?.message;
    if (error !== undefined) throw new Error(error);
  };
  for await (const chunk of answer) {
    const lines = (rest + String(chunk)).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) take(line);
  }
  take(rest);
}
