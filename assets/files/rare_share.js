// Gives a file to the share sheet of an iPhone or iPad. An installed app has no other way to save
// one: a download would fill its window, without a button that leads back.
import { Ask } from "../dialogs/ask.js";
import { accept } from "../base/language.js";
import { tr, trc } from "../base/words.js";

/** @param {HTMLAnchorElement} link */
export async function share(link) {
  const { classList } = link;
  if (classList.contains("waits")) return;
  let files;
  classList.add("waits");
  try {
    const response = await fetch(link.href, { headers: { accept } });
    if (!response.ok) throw new Error((await response.json()).message);
    const [, name] = response.headers.get("content-disposition")?.split("UTF-8''") ?? [];
    const blob = await response.blob();
    files = [new File([blob], decodeURIComponent(name), { type: blob.type })];
  } catch (error) {
    const text = Object(error).name === "Error" ? Object(error).message : tr("Try again in a moment.");
    return void Ask.show({ title: tr("The file could not be loaded"), text });
  } finally {
    classList.remove("waits");
  }
  const open = () => navigator.share({ files }).then(() => "", error => error.name);
  let failure = await open();
  // After a long download, the tap no longer allows the sheet. So ask for another one.
  if (failure === "NotAllowedError") {
    const answer = await Ask.show({ title: tr("The file is ready"), text: files[0].name, yes: trc("verb", "Open") });
    failure = answer === null ? "" : await open();
  }
  if (failure && failure !== "AbortError")
    Ask.show({ title: tr("The file could not be shared"), text: tr("Save it from the chat in Safari.") });
}
