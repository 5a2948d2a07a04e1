# livetea_layer(NAME SOURCES a.c ... BELOW layer ... USES library ...)
#
# One layer of the house: a static library named livetea_NAME. BELOW names the layers that it may
# call; USES the third-party libraries whose door is in it, which do not leak upwards. The global
# property LIVETEA_LAYERS lists the files of all layers.
function(livetea_layer name)
    cmake_parse_arguments(LAYER "" "" "SOURCES;BELOW;USES" ${ARGN})
    add_library(livetea_${name} STATIC ${LAYER_SOURCES})
    set_property(GLOBAL APPEND PROPERTY LIVETEA_LAYERS $<TARGET_FILE:livetea_${name}>)
    target_include_directories(livetea_${name} PUBLIC ${CMAKE_SOURCE_DIR}/src ${CMAKE_SOURCE_DIR})
    target_link_libraries(livetea_${name} PRIVATE livetea_compiler)
    foreach(below ${LAYER_BELOW})
        target_link_libraries(livetea_${name} PUBLIC livetea_${below})
    endforeach()
    target_link_libraries(livetea_${name} PRIVATE ${LAYER_USES})
endfunction()
