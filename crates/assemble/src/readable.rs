//! Writes the arguments of calls as people would: with import statements instead of `__import__('m').x`.

use presentation::{imports_of_inputs, readable_imports, with_imports};
use python::literals::is_literal;
use records::{ExecutedFunction, Generation, SandboxInfo};

/// Removes `__import__` from the arguments of all calls. Returns the import statements that the arguments then need.
pub(crate) fn make_readable(executed: &mut ExecutedFunction) -> String {
    let arguments = executed.executions.iter_mut().flat_map(|call| &mut call.arguments);
    let arguments_with_code: Vec<&mut String> =
        arguments.map(|(_, source)| source).filter(|source| !is_literal(source)).collect();
    if arguments_with_code.is_empty() {
        return String::new();
    }

    let program = executed.function.program();
    let model_imports = imports_of_model(&executed.generation, &program, &executed.sandbox);
    let mut readable_sources: Vec<String> = arguments_with_code.iter().map(|source| (*source).clone()).collect();
    let imports = readable_imports(&with_imports(&program, &model_imports), &mut readable_sources);

    for (argument, readable_source) in arguments_with_code.into_iter().zip(readable_sources) {
        *argument = readable_source;
    }
    imports
}

/// Returns the imports that a model has written for the inputs of `program`, as far as they are allowed.
pub fn imports_of_model(generation: &Generation, program: &str, sandbox: &SandboxInfo) -> String {
    imports_of_inputs(&generation.completion, program, sandbox.packages.keys().map(String::as_str))
}
