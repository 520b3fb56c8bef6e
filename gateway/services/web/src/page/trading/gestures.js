// Turns dragging, the wheel and pinching into panning and zooming.

/**
 * @param {HTMLElement} target
 * @param {{pan?: (pixels: number) => void, zoom: (factor: number, x: number) => void, reset: () => void}} view
 */
export function addGestures(target, { pan, zoom, reset }) {
  /** @type {Map<number, number>} The x of each pressed pointer. */
  const pressed = new Map();
  target.onpointerdown = ({ pointerId, offsetX }) => {
    target.setPointerCapture(pointerId);
    pressed.set(pointerId, offsetX);
  };
  target.onpointerup = target.onpointercancel = ({ pointerId }) => pressed.delete(pointerId);
  target.onpointermove = ({ pointerId, offsetX: x }) => {
    const before = pressed.get(pointerId);
    if (before === undefined) return;
    const other = [...pressed].find(([id]) => id !== pointerId)?.[1];
    if (other === undefined) pan?.(x - before);
    else zoom((Math.abs(x - other) + 20) / (Math.abs(before - other) + 20), (x + other) / 2);
    pressed.set(pointerId, x);
  };
  /** @param {WheelEvent} event */
  const onWheel = (event) => {
    event.preventDefault();
    if (Math.abs(event.deltaX) > Math.abs(event.deltaY)) pan?.(-event.deltaX);
    else zoom(Math.exp(-event.deltaY / 500), event.offsetX);
  };
  target.addEventListener("wheel", onWheel, { passive: false });
  target.ondblclick = reset;
}
