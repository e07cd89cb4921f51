using System.Runtime.InteropServices;
using KvStore.Cli.Exports;
using KvStore.Cli.Output;

namespace KvStore.Cli.Tests.Exports;

public sealed class FileKindsSpec
{
    [Fact]
    public void Another_system_gets_a_refusal_instead_of_a_system_call()
    {
        var problem = Record.Exception(() => FileKinds.StatxNumber(isLinux: false, Architecture.Arm64));
        Assert.Contains("require Linux; nothing was done", FailureOutput.Of(problem)?.Message, StringComparison.Ordinal);
    }
}
