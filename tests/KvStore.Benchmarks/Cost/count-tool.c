// A Valgrind tool that counts the instructions of each block of code, separately for each stage of a request. Callgrind cannot
// tell the stages apart, and is several times slower. The counts are in a shared file, which InstructionCounts.cs reads.
#include "pub_tool_basics.h"
#include "pub_tool_vki.h"
#include "pub_tool_libcassert.h"
#include "pub_tool_libcfile.h"
#include "pub_tool_libcproc.h"
#include "pub_tool_machine.h"
#include "pub_tool_mallocfree.h"
#include "pub_tool_threadstate.h"
#include "pub_tool_tooliface.h"
#include "libvex_guest_amd64.h"

// Valgrind does not install the headers of these two.
extern SysRes VG_(am_shared_mmap_file_float_valgrind)(SizeT length, UInt protection, Int file, Off64T offset);
extern void VG_(discard_translations)(Addr start, ULong length, const HChar *caller);

#define MAX_BLOCKS (1 << 22)
#define COLUMNS 16

static struct {
    volatile Addr stage_switch; // The address of StageMeter.Switch, which the benchmark writes to begin the count.
    ULong blocks;
    Addr addresses[MAX_BLOCKS];
    ULong counts[COLUMNS][MAX_BLOCKS]; // Column 0 is for threads that have entered no stage.
} *shared;

static Addr stage_switch;
static UInt *column_of_thread;
static ULong *running_column; // Valgrind runs one thread at a time.

static void enter_stage(ULong argument)
{
    UInt column = (UInt)argument + 1;
    tl_assert(column < COLUMNS);
    column_of_thread[VG_(get_running_tid)()] = column;
    running_column = shared->counts[column];
}

static void on_thread_created(ThreadId parent, ThreadId child) { column_of_thread[child] = 0; }

static void on_thread_runs(ThreadId thread, ULong blocks) { running_column = shared->counts[column_of_thread[thread]]; }

static void before_system_call(ThreadId thread, UInt number, UWord *arguments, UInt count) {}

// No translated code is running here, so it can be discarded.
static void after_system_call(ThreadId thread, UInt number, UWord *arguments, UInt count, SysRes result)
{
    if (stage_switch == shared->stage_switch) return;
    stage_switch = shared->stage_switch;
    VG_(discard_translations)(0x1000, ~0xfffULL, "count");
}

static IRExpr *evaluate(IRSB *block, IRExpr *expression)
{
    IRTemp result = newIRTemp(block->tyenv, Ity_I64);
    addStmtToIRSB(block, IRStmt_WrTmp(result, expression));
    return IRExpr_RdTmp(result);
}

static IRExpr *load_and_add(IRSB *block, IRExpr *address, HWord amount)
{
    IRExpr *value = evaluate(block, IRExpr_Load(Iend_LE, Ity_I64, address));
    return evaluate(block, IRExpr_Binop(Iop_Add64, value, mkIRExpr_HWord(amount)));
}

// Emits running_column[number] += instructions.
static void emit_count(IRSB *block, ULong number, UInt instructions)
{
    if (instructions == 0) return;
    IRExpr *counter = load_and_add(block, mkIRExpr_HWord((HWord)&running_column), number * sizeof(ULong));
    addStmtToIRSB(block, IRStmt_Store(Iend_LE, counter, load_and_add(block, counter, instructions)));
}

static void emit_enter_stage(IRSB *block)
{
    IRExpr *stage = evaluate(block, IRExpr_Get(offsetof(VexGuestAMD64State, guest_RDI), Ity_I64));
    addStmtToIRSB(block, IRStmt_Dirty(unsafeIRDirty_0_N(0, "enter_stage", enter_stage, mkIRExprVec_1(stage))));
}

static IRSB *instrument(VgCallbackClosure *closure, IRSB *original, const VexGuestLayout *layout, const VexGuestExtents *extents,
                        const VexArchInfo *host, IRType guest_word, IRType host_word)
{
    if (stage_switch == 0) return original;
    IRSB *block = deepCopyIRSBExceptStmts(original);
    ULong number = shared->blocks++;
    tl_assert(number < MAX_BLOCKS);
    shared->addresses[number] = closure->nraddr;
    UInt instructions = 0;
    for (Int i = 0; i < original->stmts_used; i++) {
        IRStmt *statement = original->stmts[i];
        if (statement->tag == Ist_Exit) {
            emit_count(block, number, instructions);
            instructions = 0;
        }
        addStmtToIRSB(block, statement);
        if (statement->tag != Ist_IMark) continue;
        instructions++;
        if (statement->Ist.IMark.addr == stage_switch) emit_enter_stage(block);
    }
    emit_count(block, number, instructions);
    return block;
}

static void start(void)
{
    Int file = VG_(fd_open)(VG_(getenv)("BENCH_COUNTS"), VKI_O_RDWR, 0);
    SysRes mapping = VG_(am_shared_mmap_file_float_valgrind)(sizeof *shared, VKI_PROT_READ | VKI_PROT_WRITE, file, 0);
    tl_assert(!sr_isError(mapping));
    VG_(close)(file);
    shared = (void *)sr_Res(mapping);
    column_of_thread = VG_(calloc)("count", VG_N_THREADS, sizeof *column_of_thread);
}

static void finish(Int exit_code) {}

static void describe(void)
{
    VG_(details_name)("count");
    VG_(details_description)("instructions by stage");
    VG_(details_copyright_author)("The KvStore authors");
    VG_(details_bug_reports_to)("the KvStore authors");
    VG_(basic_tool_funcs)(start, instrument, finish);
    VG_(needs_syscall_wrapper)(before_system_call, after_system_call);
    VG_(track_pre_thread_ll_create)(on_thread_created);
    VG_(track_start_client_code)(on_thread_runs);
}

VG_DETERMINE_INTERFACE_VERSION(describe)
