// Finds the end of a JSON value in text that arrives in chunks, scanning each character once.

const quote = 34;
const backslash = 92;

export class JsonValueScanner {
  #depth = 0;
  #inString = false;
  #escaped = false;

  /**
   * Scans the next chunk. Returns the offset just after the end of the current value, or undefined
   * if the value continues. Pass the text after that offset to the next call.
   * If the value is not an object or array, returns the chunk's length, so that the parser reports
   * the error.
   */
  find(text: string): number | undefined {
    for (let offset = 0; offset < text.length; offset++) {
      const character = text.charCodeAt(offset);
      if (this.#inString) {
        if (this.#escaped) this.#escaped = false;
        else if (character === backslash) this.#escaped = true;
        else if (character === quote) this.#inString = false;
      } else if (character === quote && this.#depth > 0) {
        this.#inString = true;
      } else if (isOpening(character)) {
        this.#depth++;
      } else if (isClosing(character) && this.#depth > 0) {
        if (--this.#depth === 0) return offset + 1;
      } else if (this.#depth === 0 && character > 32) {
        return text.length;
      }
    }
    return undefined;
  }
}

/** Whether the character is `[` or `{`. */
function isOpening(character: number): boolean {
  return character === 91 || character === 123;
}

/** Whether the character is `]` or `}`. */
function isClosing(character: number): boolean {
  return character === 93 || character === 125;
}
