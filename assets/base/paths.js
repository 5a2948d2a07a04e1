// The paths of a room, its messages and its panel.

export const MESSAGE_PATH = /^(\/[^/]+)\/(\d+)$/;
export const PANEL_PATH = /^\/[^/]+\/(thread\/\d+|pins|members)$/;

/** The open room's present path. The page's address may have an earlier name. */
export const roomPath = () =>
  document.getElementById("log")?.dataset.room ?? `/${location.pathname.split("/")[1]}`;
