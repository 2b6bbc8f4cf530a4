"""Compiles a loop and its helpers with numba, as one unit. Only this module uses numba; it is imported on first use.

By itself, numba optimises each function together with all that it calls, and generates machine code for it. A helper
at depth five is then processed five times, and again for each kind of caller. Here a helper is only translated to LLVM's
intermediate form, once for each combination of argument types. The loop links all helpers, and is optimised once.
No setting of numba is changed for other code in the process.
"""

import inspect
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from typing import Any

import numba
import numpy as np
from llvmlite import binding, ir
from numba import extending, types
from numba.core import cgutils, codegen, compiler, imputils
from numba.core.registry import cpu_target
from numba.core.typing import templates

from feitian_sim.kernel.jit import compiled
from feitian_sim.kernel.signals import defer_signals

#: Level 3 takes longer, and makes no loop faster.
_OPTIMIZATION_LEVEL = 2
#: Starts the name of the function that converts Python's arguments. It is not worth optimising.
_WRAPPER_PREFIX = "_ZN7cpython"
#: They handle ``with``, ``literally``, fused array expressions and numba's own inlining.
_UNUSED_PASSES = (
    "WithLifting", "InlineInlinables", "FindLiterallyCalls", "LiteralUnroll", "LiteralPropagationSubPipelinePass",
    "NopythonRewrites", "DumpParforDiagnostics",
)  # fmt: skip
#: Only a function with inner functions needs these.
_CLOSURE_PASSES = ("InlineClosureLikes", "MakeFunctionToJitFunction")
#: For each compilation in progress, the function that handles the signals that have arrived.
_signal_checks: list[Callable[[], None]] = []


def create_dispatcher(loop: Callable[..., Any], helpers: list[Any], cache_folder: str | None) -> Any:
    """Return numba's dispatcher for ``loop``, which compiles or loads the code for each combination of argument types."""
    for helper in helpers:
        _register(helper, getattr(helper, "__wrapped__", helper))
    # Otherwise this happens in the first compilation, while other processes wait for its lock.
    cpu_target.target_context.refresh()
    decorate = numba.njit(
        cache=cache_folder is not None,
        pipeline_class=_LoopCompiler,
        error_model="numpy",
        no_cfunc_wrapper=True,
        _nrt=loop in compiled.ALLOCATING,
    )
    previous = numba.config.CACHE_DIR
    numba.config.CACHE_DIR = cache_folder or previous
    try:
        return decorate(loop)
    finally:
        numba.config.CACHE_DIR = previous


@contextmanager
def handle_signals_between_steps() -> Iterator[None]:
    """Handle Ctrl-C and SIGTERM only between the steps of a compilation.

    Elsewhere their exception could arise in a destructor or in a callback from LLVM, where Python drops it.
    """
    with defer_signals() as check_signals:
        _signal_checks.append(check_signals)
        try:
            yield
        finally:
            _signal_checks.pop()


def _check_signals() -> None:
    for check in _signal_checks:
        check()


class _HelperLibrary(codegen.JITCodeLibrary):
    """The code of one function before it is linked."""

    def _optimize_functions(self, module: Any) -> None:
        _check_signals()
        module.data_layout = self._codegen._data_layout

    def finalize(self) -> None:
        self._finalized = True


class _LoopLibrary(_HelperLibrary):
    """The code of a loop and of all that it calls."""

    is_vectorized = False

    def finalize(self) -> None:
        module = self._final_module
        own_names = {function.name for function in module.functions if not function.is_declaration}
        for library in self._list_libraries():
            module.link_in(library._final_module, preserve=True)
        for function in module.functions:
            if function.is_declaration:
                continue
            if function.name not in own_names:
                # So that no copy remains of a function that is inlined everywhere.
                function.linkage = binding.Linkage.internal
            elif function.name.startswith(_WRAPPER_PREFIX):
                function.add_function_attribute("noinline")
                function.add_function_attribute("optnone")
        _check_signals()
        # Most inner loops are short or have branches, and vectorising them takes a sixth of the optimiser's time.
        passes, pass_builder = self._codegen._module_pass_manager(
            opt=_OPTIMIZATION_LEVEL, loop_vectorize=self.is_vectorized
        )
        passes.run(module, pass_builder)
        _check_signals()
        self._finalize_final_module()

    def _list_libraries(self) -> list[Any]:
        """Return the libraries of all functions that the loop calls, directly or not."""
        libraries = list(dict.fromkeys(self._linking_libraries))
        for library in libraries:
            if isinstance(library, _HelperLibrary):
                libraries += [callee for callee in dict.fromkeys(library._linking_libraries) if callee not in libraries]
        return libraries


class _Flags(compiler.Flags):
    """numba's options with a faster ``values``, which it calls several times for each operator that it compiles."""

    _DEFAULTS = compiler.Flags().values()

    def values(self) -> Any:
        return self._DEFAULTS | self._values


class _Compiler(compiler.Compiler):
    """numba's compiler without the passes that no loop needs."""

    def define_pipelines(self) -> Any:
        (pipeline,) = super().define_pipelines()
        has_inner_functions = any(map(inspect.iscode, self.state.func_id.code.co_consts))
        unused = _UNUSED_PASSES if has_inner_functions else _UNUSED_PASSES + _CLOSURE_PASSES
        pipeline.passes = [(step, text) for step, text in pipeline.passes if step.__name__ not in unused]
        pipeline.finalize()
        return [pipeline]


class _LoopCompiler(_Compiler):
    def compile_extra(self, function: Any) -> Any:
        compiled.note_compilation()
        self.state.library = _LoopLibrary(self.state.targetctx.codegen(), function.__qualname__)
        self.state.library.is_vectorized = function in compiled.VECTORIZED
        self.state.library.enable_object_caching()
        given = self.state.args
        self.state.args = tuple(Reference(kind) if isinstance(kind, types.BaseNamedTuple) else kind for kind in given)
        result = super().compile_extra(function)
        # The dispatcher finds the code by the types of Python's values.
        return result._replace(signature=result.signature.replace(args=tuple(given)))


@cache
def _register(name: Callable[..., Any], function: Callable[..., Any]) -> None:
    """Let compiled code call ``function`` where its source calls ``name``."""
    parameters = inspect.signature(function)

    @templates.infer_global(name)
    class Call(templates.AbstractTemplate):
        def generic(self, arguments: Any, keywords: Any) -> Any:
            given = parameters.bind(*arguments, **keywords).arguments
            kinds = tuple(
                _widen(given[key]) if key in given else numba.typeof(parameter.default)
                for key, parameter in parameters.parameters.items()
            )
            return _translate(function, kinds).signature.replace(pysig=parameters)

    @extending.lower_builtin(name, types.VarArg(types.Any))
    def emit_call(context: Any, builder: Any, signature: Any, arguments: Any) -> Any:
        result = _translate(function, signature.args)
        context.add_linking_libs([result.library])
        return context.call_internal(builder, result.fndesc, signature, arguments)


def _widen(kind: Any) -> Any:
    """Return the type in which a helper receives an argument, so that constants and narrow integers need no variants."""
    kind = types.unliteral(kind)
    return types.int64 if isinstance(kind, types.Integer) and kind.bitwidth < 64 else kind


@cache
def _translate(function: Callable[..., Any], kinds: tuple[Any, ...]) -> Any:
    """Translate a helper to LLVM's intermediate form."""
    _check_signals()
    flags = _Flags()
    flags.no_compile = True
    flags.no_cpython_wrapper = True
    flags.no_cfunc_wrapper = True
    flags.error_model = "numpy"
    flags.nrt = function in compiled.ALLOCATING
    context = cpu_target.target_context
    library = _HelperLibrary(context.codegen(), function.__qualname__)
    result = compiler.compile_extra(
        cpu_target.typing_context, context, function, kinds, None, flags, {}, library, _Compiler
    )
    if function in compiled.INLINED:
        # Not by a flag, for each value of which numba would compile ``min``, ``int`` and the like again.
        library.get_function(result.fndesc.mangled_name).add_function_attribute("alwaysinline")
    return result


# The compiled forms of the functions that ``compiled`` offers to loops


def _emit_prefetch(_context: Any, builder: Any, _signature: Any, arguments: Any) -> None:
    pointer = cgutils.voidptr_t
    number = ir.IntType(32)
    kind = ir.FunctionType(ir.VoidType(), [pointer, number, number, number])
    # For reading, into all caches, of data.
    hints = [number(0), number(3), number(1)]
    declared = builder.module.declare_intrinsic("llvm.prefetch", [pointer], kind)
    builder.call(declared, [builder.inttoptr(arguments[0], pointer), *hints])


_prefetch_address: Any = extending.intrinsic(lambda _context, _address: (types.void(types.intp), _emit_prefetch))


@compiled.inlined
def _prefetch(array: Any, row: int, column: int = 0, lines: int = 1) -> None:
    address = np.intp(array.ctypes.data) + row * array.strides[0] + column * array.strides[-1]
    for line in range(lines):
        _prefetch_address(address + 64 * line)


def _emit_mix_word(_context: Any, builder: Any, _signature: Any, arguments: Any) -> Any:
    a, b, c, left, right = (builder.trunc(argument, ir.IntType(32)) for argument in arguments)
    mixed = builder.xor(builder.sub(builder.sub(a, b), c), builder.lshr(builder.shl(c, left), right))
    return builder.zext(mixed, ir.IntType(64))


_mix_word: Any = extending.intrinsic(
    lambda _context, _a, _b, _c, _left, _right: (types.int64(*[types.int64] * 5), _emit_mix_word)
)

_register(compiled.prefetch, _prefetch)
_register(compiled.unsigned, compiled.inlined(lambda index: np.uint64(index)))
_register(compiled.mix_word, compiled.inlined(lambda a, b, c, left, right: _mix_word(a, b, c, left, right)))
_register(compiled.ints, compiled.allocating(lambda count: np.zeros(count, np.int64)))
_register(compiled.floats, compiled.allocating(lambda count: np.zeros(count, np.float64)))


# Named tuples


class Reference(types.Type):
    """The type in which a loop receives a named tuple: a pointer that only gives its fields.

    numba would copy the descriptors of all arrays at each use, and removing those copies takes the optimiser long.
    """

    def __init__(self, target: Any) -> None:
        self.target = target
        super().__init__(f"Reference({compiled.hash_values(target.name, target.fields)})")


@templates.infer_getattr
class _Fields(templates.AttributeTemplate):
    key = Reference

    def generic_resolve(self, reference: Any, name: str) -> Any:
        return dict(zip(reference.target.fields, reference.target, strict=True)).get(name)


def _locate_field(context: Any, builder: Any, reference: Any, address: Any, index: int) -> Any:
    pointer = builder.bitcast(address, context.get_value_type(reference.target).as_pointer())
    return cgutils.gep_inbounds(builder, pointer, 0, index)


def _load_field(context: Any, builder: Any, reference: Any, address: Any, name: str) -> Any:
    index = reference.target.fields.index(name)
    value = builder.load(_locate_field(context, builder, reference, address, index))
    # Only the wrapper writes the tuple, so a field need not be read again after a store to an array.
    value.set_metadata("invariant.load", builder.module.add_metadata([]))
    return imputils.impl_ret_borrowed(context, builder, reference.target[index], value)


def _unbox_tuple(reference: Any, named_tuple: Any, unboxer: Any) -> Any:
    """Emit the wrapper's conversion of a named tuple. The caller keeps the arrays alive, so they are not counted."""
    context = unboxer.context
    builder = unboxer.builder
    address = builder.bitcast(cgutils.alloca_once(builder, context.get_value_type(reference.target)), cgutils.voidptr_t)
    adaptor_type = ir.FunctionType(cgutils.int32_t, [unboxer.pyapi.pyobj, cgutils.voidptr_t])
    adapt_array = cgutils.get_or_insert_function(builder.module, adaptor_type, "numba_adapt_ndarray")
    has_failed = cgutils.false_bit
    cleanups = []
    for index, kind in enumerate(reference.target):
        item = unboxer.pyapi.tuple_getitem(named_tuple, index)
        field = _locate_field(context, builder, reference, address, index)
        if isinstance(kind, types.Array):
            status = builder.call(adapt_array, [item, builder.bitcast(field, cgutils.voidptr_t)])
            has_failed = builder.or_(has_failed, cgutils.is_not_null(builder, status))
        else:
            native = unboxer.unbox(kind, item)
            builder.store(native.value, field)
            has_failed = builder.or_(has_failed, native.is_error)
            cleanups.append(native.cleanup)

    def clean_up() -> None:
        for cleanup in filter(None, cleanups):
            cleanup()

    return extending.NativeValue(address, is_error=has_failed, cleanup=clean_up)


extending.register_model(Reference)(extending.models.OpaqueModel)
extending.lower_getattr_generic(Reference)(_load_field)
extending.unbox(Reference)(_unbox_tuple)

# Imports the rest of numba, so that workers inherit it from a fork server that has imported this module.
cpu_target.target_context.refresh()
