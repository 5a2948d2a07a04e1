# Transcripts of frames in and out. `LIVETEA_GOLDEN=write ctest -L golden` updates the answers; then
# review the difference.
add_executable(golden_live golden_live.c)
target_link_libraries(golden_live PRIVATE livetea_demo livetea_compiler)
file(GLOB transcripts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.txt)
list(REMOVE_ITEM transcripts ${CMAKE_CURRENT_SOURCE_DIR}/CMakeLists.txt)
foreach(transcript ${transcripts})
    get_filename_component(name ${transcript} NAME_WE)
    add_test(NAME golden.${name} COMMAND golden_live ${transcript})
    set_tests_properties(golden.${name} PROPERTIES LABELS golden TIMEOUT 60)
endforeach()

livetea_label_tests()
