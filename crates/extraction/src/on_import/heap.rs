//! Tracks which values may be the same object, and which objects are changed.
//!
//! This is Steensgaard's points-to analysis. It ignores the order of statements, and merges two objects as soon as one
//! variable may refer to both. All items and attributes of an object are one further object, its content.

use ruff_text_size::TextSize;

/// Longer chains of contents are not followed. In real code, they are cycles.
pub(super) const MAX_DEPTH: u8 = 16;

/// One or several objects that the analysis cannot tell apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Object(usize);

/// What has happened to an object. Each offset is that of some code which does so.
#[derive(Clone, Copy, Default)]
pub(super) struct Marks {
    /// Code assigns an item or an attribute, or calls a method such as `append`.
    pub written: Option<TextSize>,
    /// Code may change the object, as `+=` does with a list.
    pub touched: Option<TextSize>,
    pub read: Option<TextSize>,
    /// Whether reading changes the object, as it does with an iterator or a `defaultdict`.
    pub is_lazy: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChangeKind {
    /// The name gets another value, as in `math.pi = 3`.
    Replaced,
    /// See [`Marks::written`].
    Written,
    /// The value may be changed, for example by unknown code.
    Touched,
    /// A call may have changed a setting of this module.
    Configured,
}

/// A change of a value, or of an object inside it.
#[derive(Clone, Copy)]
pub(super) struct Change {
    pub kind: ChangeKind,
    /// Depth 0 is the value itself.
    pub depth: u8,
    pub offset: TextSize,
}

struct Slot {
    /// The object into which this one was merged, or the object itself.
    parent: Object,
    content: Option<Object>,
    marks: Marks,
}

#[derive(Default)]
pub(super) struct Heap {
    slots: Vec<Slot>,
    /// The objects that unknown code has received.
    exposed: Vec<(Object, TextSize)>,
}

impl Heap {
    pub fn new_object(&mut self) -> Object {
        let object = Object(self.slots.len());
        self.slots.push(Slot { parent: object, content: None, marks: Marks::default() });
        object
    }

    /// Returns a new container with this content.
    pub fn holding(&mut self, content: Option<Object>) -> Object {
        let container = self.new_object();
        self.slots[container.0].content = content;
        container
    }

    fn root(&mut self, mut object: Object) -> Object {
        while self.slots[object.0].parent != object {
            let grandparent = self.slots[self.slots[object.0].parent.0].parent;
            self.slots[object.0].parent = grandparent;
            object = grandparent;
        }
        object
    }

    pub fn marks(&mut self, object: Object) -> &mut Marks {
        let root = self.root(object);
        &mut self.slots[root.0].marks
    }

    pub fn content(&mut self, container: Object) -> Object {
        self.known_content(container).unwrap_or_else(|| {
            let content = self.new_object();
            let root = self.root(container);
            self.slots[root.0].content = Some(content);
            content
        })
    }

    /// Returns the content, if any code has used it.
    pub fn known_content(&mut self, container: Object) -> Option<Object> {
        let root = self.root(container);
        self.slots[root.0].content
    }

    /// Merges two objects, and so their contents.
    pub fn merge(&mut self, first: Object, second: Object) {
        let mut next = Some((first, second));
        while let Some((kept, merged)) = next {
            let kept = self.root(kept);
            let merged = self.root(merged);
            if kept == merged {
                return;
            }

            self.slots[merged.0].parent = kept;
            let Slot { content, marks, .. } = self.slots[merged.0];
            let slot = &mut self.slots[kept.0];
            next = slot.content.zip(content);
            slot.content = slot.content.or(content);
            slot.marks = Marks {
                written: slot.marks.written.or(marks.written),
                touched: slot.marks.touched.or(marks.touched),
                read: slot.marks.read.or(marks.read),
                is_lazy: slot.marks.is_lazy || marks.is_lazy,
            };
        }
    }

    /// Merges those of two values that are objects, and returns the result.
    pub fn either(&mut self, first: Option<Object>, second: Option<Object>) -> Option<Object> {
        if let (Some(first), Some(second)) = (first, second) {
            self.merge(first, second);
        }
        first.or(second)
    }

    /// Returns one object that stands for everything inside the container, at any depth.
    pub fn any_part(&mut self, container: Object) -> Object {
        let content = self.content(container);
        let deeper = self.content(content);
        self.merge(content, deeper);
        content
    }

    /// Returns the offset of some code that changes the object or a part of it.
    pub fn any_change_in(&mut self, object: Object) -> Option<TextSize> {
        let mut part = object;
        for _ in 0..MAX_DEPTH {
            let marks = *self.marks(part);
            if let Some(offset) = marks.written.or(marks.touched) {
                return Some(offset);
            }
            part = self.known_content(part)?;
        }
        None
    }

    /// Notes that unknown code may change the object, and all that is inside it.
    pub fn expose(&mut self, object: Object, offset: TextSize) {
        self.exposed.push((object, offset));
    }

    /// Marks the exposed objects with their contents. It must be called again after a merge, which may add contents.
    pub fn touch_exposed(&mut self) {
        for index in 0..self.exposed.len() {
            let (object, offset) = self.exposed[index];
            let mut part = Some(object);
            for _ in 0..MAX_DEPTH {
                let Some(object) = part else { break };
                self.marks(object).touched.get_or_insert(offset);
                part = self.known_content(object);
            }
        }
    }
}
