// Tells phones and tablets from computers.

/** Is it a device without a mouse? Most of them have no Shift key either. */
export const isTouched = () => matchMedia("(hover: none)").matches;
