// Uploads the files of one message, for uploads.js.
import { Upload } from "./upload.js";
/** @import { Message } from "../connection/outbox.js" */
/** @import { UploadState, UploadWorld } from "./upload.js" */
/** @import { Part } from "./uploads.js" */

export { Upload }; // tests change its timeouts

/** Resolves to the message's `files`, or to why they were `refused`. All parts get their tickets
 * first, so a file that is too large wastes no upload.
 * @param {Part[]} parts @param {UploadState[]} states
 * @param {(place: number, offset: number) => Promise<ArrayBuffer>} read  returns a piece of a part
 * @param {UploadWorld} world @returns {Promise<Partial<Message>>} */
export async function uploadParts(parts, states, read, world) {
  const uploads = parts.map(({ name, size }, place) => {
    /** @param {number} from */
    const slice = async from => (size ? read(place, from) : new ArrayBuffer(0));
    return new Upload(name, { size, slice }, world, states[place]);
  });
  /** @type {NonNullable<Message["files"]>} */
  const files = [];
  let name = "";
  try {
    for (const step of /** @type {const} */ (["begin", "send"])) {
      for (const [place, upload] of uploads.entries()) {
        const { isPreview } = parts[place];
        if (!isPreview) name = upload.name;
        const token = await upload[step]();
        if (token && isPreview) files[files.length - 1].preview = token;
        else if (token) files.push({ upload: token });
      }
    }
    return { files };
  } catch (error) {
    return { refused: `${name}: ${/** @type {Error} */ (error).message}` };
  }
}
