using System.Globalization;
using System.Reflection;

namespace KvStore.PlantedBugs;

/// <summary>
/// Runs the ordinary tests that <c>fails</c> lines name, all in one process. eng/plant-bugs lists those of this project in
/// KV_PLANTED_TESTS, as <c>Bug=Test</c>.
/// </summary>
public sealed class NamedTestSpec
{
    public static TheoryData<string, string> Listed()
    {
        var rows = new TheoryData<string, string>();
        var list = Environment.GetEnvironmentVariable("KV_PLANTED_TESTS") ?? "";
        foreach (var pair in list.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(entry => entry.Split('=')))
            rows.Add(pair[0], pair[1]);
        return rows;
    }

    [Theory]
    [Trait("Run", "Planted")]
    [MemberData(nameof(Listed), DisableDiscoveryEnumeration = true)]
    public void The_test_fails_only_with_its_bug(string bug, string test)
    {
        var method = Assert.Single(
            typeof(NamedTestSpec).Assembly.ExportedTypes.SelectMany(type => type.GetMethods()), found => found.Name == test);
        RunWith(bug: null, method);
        var failure = Record.Exception(() => RunWith(bug, method));
        Assert.True(PlantedBug.IsDetectedBy(failure), $"{test} does not detect {bug}. {failure}");
    }

    /// <summary>Blocks, because the thread that enables a bug must also disable it.</summary>
    private static void RunWith(string? bug, MethodInfo test)
    {
        using var planted = PlantedBug.Enable(bug);
        var rows = test.GetCustomAttributes<InlineDataAttribute>().SelectMany(data => data.GetData(test));
        foreach (var arguments in rows.DefaultIfEmpty([]))
            Task.Run(() => Run(test, [.. arguments.Zip(test.GetParameters(), Converted)])).GetAwaiter().GetResult();
    }

    /// <summary>As in xUnit, a row may give an <c>int</c> for any numeric parameter.</summary>
    private static object Converted(object argument, ParameterInfo parameter) =>
        argument is int && parameter.ParameterType.IsPrimitive
            ? Convert.ChangeType(argument, parameter.ParameterType, CultureInfo.InvariantCulture)
            : argument;

    private static Task Run(MethodInfo test, object[] arguments) =>
        Create(test.ReflectedType!, spec => test.Invoke(spec, arguments) as Task ?? Task.CompletedTask);

    /// <summary>Creates a test class, after a fixture of its own if its constructor takes one.</summary>
    private static Task Create(Type type, Func<object, Task> use) =>
        type.GetConstructors().Single().GetParameters() is [var fixture]
            ? Create(fixture.ParameterType, created => Use(Activator.CreateInstance(type, created)!, use))
            : Use(Activator.CreateInstance(type)!, use);

    private static async Task Use(object instance, Func<object, Task> use)
    {
        using var disposable = instance as IDisposable;
        var lifetime = instance as IAsyncLifetime;
        if (lifetime is not null) await lifetime.InitializeAsync();
        try
        {
            await use(instance);
        }
        finally
        {
            if (lifetime is not null) await lifetime.DisposeAsync();
        }
    }
}
