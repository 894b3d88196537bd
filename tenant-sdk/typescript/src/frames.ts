/** What stands between two empty lines of a stream of server-sent events. */
export interface Frame {
  id?: string;
  event?: string;
  data?: string;
}

/** The longest frame. */
export const FRAME_LENGTH_MAX = 1 << 20;

/** Cuts bytes into frames. A part may end anywhere, also inside a character. */
export class FrameParser {
  readonly #decoder = new TextDecoder();
  #line = "";
  #frame: Frame = {};
  #length = 0;

  /** Whether the unfinished frame is longer than any that Tessera sends. */
  get isOverfull(): boolean {
    return this.#length + this.#line.length > FRAME_LENGTH_MAX;
  }

  /** The frames that these bytes complete. A comment gives an empty frame. */
  push(bytes: Uint8Array): Frame[] {
    const lines = this.#decoder.decode(bytes, { stream: true }).split("\n");
    lines[0] = this.#line + lines[0];
    this.#line = lines.pop() ?? "";
    const frames: Frame[] = [];
    for (const line of lines) {
      if (line === "" || line === "\r") {
        frames.push(this.#frame);
        this.#frame = {};
        this.#length = 0;
      } else {
        this.#addField(line);
      }
    }
    return frames;
  }

  #addField(line: string): void {
    this.#length += line.length;
    const [, name, value = ""] = /^([^:\r]*):? ?(.*?)\r?$/s.exec(line) ?? [];
    if (name === "id" || name === "event") this.#frame[name] = value;
    if (name === "data") this.#frame.data = this.#frame.data === undefined ? value : `${this.#frame.data}\n${value}`;
  }
}
